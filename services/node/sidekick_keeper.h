#pragma once

// Has the sidekicks on this host (sidekicks.h) follow their tasks' own containers: they are
// started, stopped and removed after these. It needs no driver, so none is left over when one dies.

#include <map>
#include <string>

#include "base/log.h"
#include "base/loop.h"
#include "base/task.h"
#include "catalog/container_index.h"
#include "catalog/node_client.h"
#include "catalog/record_feed.h"
#include "cluster/nodes.h"
#include "services/store/service_directory.h"

namespace services {

class SidekickKeeper {
 public:
  struct Parts {
    base::Loop& loop;
    catalog::NodeClient nodeClient;
    const cluster::Nodes& nodes;
    const catalog::ContainerIndex& index;
    const ServiceDirectory& directory;
    base::Log& log;
  };
  // All must outlive it.
  explicit SidekickKeeper(Parts parts);

  // The feed must be closed before this goes.
  void follow(catalog::RecordFeed& feed);

 private:
  enum class Action { none, start, stop, remove };
  struct Sidekick {
    std::string main;         // the name of its task's container
    bool wasStopped = false;  // by us
    bool isBusy = false;
    base::Time neededAt;  // when its task was last seen
    base::Time idleAt;    // and when last not to run
  };
  void look();
  Action actionFor(const catalog::ContainerFacts& facts, Sidekick& sidekick) const;
  base::Task<> carryOut(std::string container, Action action, std::string main);

  Parts parts_;
  std::map<std::string, Sidekick> own_;  // by container
  base::Timer look_;
  base::Scope tasks_;
};

}  // namespace services
