#pragma once

// Gives each service an address of its own on each of its networks, at which any of its tasks
// answers (ingress/ports/virtual_ips.h), and takes it back when the service is gone. Only the node
// that drives services does this. A service that has none yet, or for which there is no room, is
// found by the addresses of its tasks.

#include <map>
#include <set>
#include <string>

#include "base/debounced.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/task.h"
#include "catalog/record_feed.h"
#include "cluster/nodes.h"
#include "overlay/model/network_directory.h"
#include "overlay/model/network_edits.h"
#include "services/leader/service_driver.h"
#include "services/store/service_directory.h"

namespace services {

class VirtualIps {
 public:
  struct Parts {
    base::Loop& loop;
    const cluster::Nodes& nodes;
    ServiceDirectory& directory;
    const ServiceDriver& driver;
    overlay::NetworkDirectory& networks;
    overlay::NetworkEdits& edits;
    base::Log& log;
    bool isOn = false;
  };
  // All must outlive it.
  explicit VirtualIps(Parts parts);
  VirtualIps(const VirtualIps&) = delete;
  VirtualIps& operator=(const VirtualIps&) = delete;

  // The feed must be closed before this goes.
  void follow(catalog::RecordFeed& feed);

 private:
  struct Wanted {
    std::set<std::string> services;
    std::set<cluster::NodeId> hosts;
  };
  std::map<std::string, Wanted> wanted() const;  // by the network's id
  void look();
  base::Task<> keep();

  Parts parts_;
  base::Timer look_;
  base::Debounced work_;
};

}  // namespace services
