#pragma once

// Has the sidekicks on this host (sidekicks.h) follow their tasks' own containers: they are
// started, stopped and removed after these. It needs no driver, so none is left over when one dies.

#include <map>
#include <optional>
#include <string>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/node_client.h"
#include "workloads/services/store/service_directory.h"

namespace services {

class SidekickKeeper {
 public:
  struct Parts : catalog::Runtime {
    catalog::NodeClient nodeClient;
    const catalog::ContainerIndex& index;
    const ServiceDirectory& directory;
  };
  // All must outlive it.
  explicit SidekickKeeper(Parts parts);

 private:
  enum class Action { none, start, stop, remove };
  struct Sidekick {
    std::string main;         // the name of its task's container
    bool wasStopped = false;  // by us
    bool isBusy = false;
    std::optional<base::Time> orphanSince = {}, mainRunsSince = {};
  };
  void reconcile();
  bool hasLasted(std::optional<base::Time>& since, bool holds);
  Action actionFor(const catalog::ContainerFacts& facts, Sidekick& sidekick);
  base::Task<> carryOut(std::string container, Action action, std::string main);

  Parts parts_;
  std::map<std::string, Sidekick> own_;  // by container
  catalog::Controller controller_;
};

}  // namespace services
