#pragma once

// Where the network namespace is (Docker's SandboxKey) of each container of this host that is on a
// network of the cluster, and the MACs that its engine gave it: what bridge_ports.h goes by. The
// engine is asked after each start.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/controller.h"
#include "cluster/catalog/node_client.h"
#include "docker/engine_state.h"
#include "overlay/kernel/bridge_ports.h"
#include "overlay/model/network_directory.h"

namespace overlay {

class ContainerSandboxes {
 public:
  struct Parts : catalog::Runtime {
    catalog::NodeClient nodeClient;
    docker::EngineState& state;
    const NetworkDirectory& networks;
    std::function<void()> changed;  // what is told here
    bool isOn = false;              // networks span
  };
  // All must outlive it. Listens to the engine's events from now on.
  explicit ContainerSandboxes(Parts parts);
  ContainerSandboxes(const ContainerSandboxes&) = delete;
  ContainerSandboxes& operator=(const ContainerSandboxes&) = delete;

  // The feed must be closed before this goes.
  void follow(catalog::RecordFeed& feed);

  MacsBySandbox all() const;
  // Those that were given no name servers, by each of their addresses of IPv4: they have joined
  // their network of the cluster after they were created.
  std::map<Address, std::string> lateJoiners() const;
  // The resolv.conf paths of those late joiners that do not need the engine's embedded DNS server:
  // they are on the default bridge and on cluster networks only.
  std::set<std::string> resolvConfs() const;
  // Returns the network namespaces, by container ID, of the containers whose first DNS server is
  // droverd and that are on no network whose names only the engine knows.
  std::map<std::string, std::string> usingClusterDns() const;

 private:
  struct Known {
    std::string sandbox;  // empty: not known yet
    std::set<Mac> macs;
    std::vector<Address> addresses;  // if it is a late joiner
    uint64_t question = 0;           // of the engine, that was asked last
    std::string resolvConf = {};     // see resolvConfs()
    bool usesClusterDns = false;
  };

  void forget(const std::string& container);
  void event(std::string_view json);
  void ask(const std::string& container);
  base::Task<> learn(std::string container, uint64_t question);

  Parts parts_;
  std::map<std::string, Known, std::less<>> known_;  // those that run
  uint64_t questions_ = 0;
  base::Scope tasks_;
};

}  // namespace overlay
