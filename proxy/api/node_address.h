#pragma once

// This node's address: it follows its interface, and `docker drover node set-address` changes it.

#include <string>

#include "clients/api/nodes.h"
#include "cluster/catalog/context.h"
#include "cluster/catalog/controller.h"
#include "overlay/datapath/data_path.h"
#include "overlay/kernel/kernel_plan.h"

namespace proxy {

class NodeAddress {
 public:
  // All must outlive it.
  NodeAddress(catalog::Context& context, catalog::Daemon& daemon, const overlay::Kernel& kernel,
              overlay::DataPath& dataPath, const std::string& stateDir);

 private:
  base::Task<> watch();
  base::Task<> reconcile();
  base::Task<bool> isOriginalAt(cluster::Endpoint address);
  base::Task<> confirmMove();
  void recordCopy();
  bool isKnownCopy() const;
  void forgetCopy() const;
  base::Task<api::NodeAddresses> set(api::AddressChange request);
  base::Task<> requireReachable(cluster::NodeAddresses wanted);
  base::Task<> requireReachableAt(cluster::Endpoint address, cluster::Endpoint listen);
  base::Task<> awaitNodes(std::vector<cluster::NodeId> nodes);
  base::Task<std::vector<cluster::HostAddress>> hostAddresses();
  void apply(const cluster::NodeAddresses& addresses);

  catalog::Context& context_;
  catalog::Daemon& daemon_;
  const overlay::Kernel& kernel_;
  overlay::DataPath& dataPath_;
  // Has this node's ID once another host has responded with it. That host may be down at times.
  std::string copyFile_;
  std::string heldAddress_;  // the advertised one, if this process has seen it on this host
  base::Time movedAt_;
  bool isOriginalRuledOut_ = false;  // since the move, and since the other nodes were last down
  catalog::Controller controller_;
};

}  // namespace proxy
