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
  base::Task<std::string> memberEnvironmentOf(KeptLog log);
  void noteProtected(const std::string& key);
  base::Task<> announceProtected(std::string key);

  catalog::Context& context_;
  Store& store_;
  std::map<std::string, std::shared_ptr<Reading>> readings_;  // by the container's ID
  // A Compose project is protected while one of its containers is, and Compose removes them one by
  // one. These have the project of each privileged container, and when a project was last
  // protected.
  std::map<std::string, std::string> privileged_;
  std::map<std::string, int64_t> protectedAt_;
  std::map<std::string, uint64_t> announced_;  // the serial of each project's last announcement
  uint64_t announcements_ = 0;
  base::Scope tasks_;
};

}  // namespace logs
