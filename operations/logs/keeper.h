#pragma once

// Keeps the end of the log of each task and Compose container that is removed through droverd.

#include <map>
#include <memory>
#include <string>

#include "cluster/catalog/context.h"
#include "operations/logs/store.h"

namespace logs {

class Keeper {
 public:
  Keeper(catalog::Context& context, Store& store);

 private:
  // Shared by the removal that waits and the task that reads, either of which may end first.
  struct Reading {
    bool hasBegun = false, hasEnded = false;
    base::Event changed;
    LogTail tail;
  };
  base::Task<> beforeRemoval(std::string object);
  base::Task<> keep(KeptLog log, std::shared_ptr<Reading> reading);
  base::Task<> readLog(std::string id, std::shared_ptr<Reading> reading);
  base::Task<std::string> memberEnvironmentOf(std::string id);

  catalog::Context& context_;
  Store& store_;
  std::map<std::string, std::shared_ptr<Reading>> readings_;  // by the container's ID
  base::Scope tasks_;
};

}  // namespace logs
