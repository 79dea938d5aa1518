#pragma once

// This node's address: it follows its interface, and `docker drover node set-address` changes it.

#include <string>

#include "catalog/context.h"
#include "catalog/controller.h"
#include "overlay/kernel/kernel_plan.h"

namespace proxy {

class NodeAddress {
 public:
  // All must outlive it.
  NodeAddress(catalog::Context& context, catalog::Daemon& daemon, const overlay::Kernel& kernel);

 private:
  base::Task<> watch();
  base::Task<> reconcile();
  base::Task<bool> isOriginalAt(cluster::Endpoint address);
  base::Task<std::string> set(std::string request);
  base::Task<> moveTo(cluster::NodeAddresses wanted, bool isChecked);
  base::Task<> awaitNodes(std::vector<cluster::NodeId> nodes);
  base::Task<std::vector<cluster::HostAddress>> hostAddresses();
  void apply(const cluster::NodeAddresses& addresses);

  catalog::Context& context_;
  catalog::Daemon& daemon_;
  const overlay::Kernel& kernel_;
  catalog::Controller controller_;
};

}  // namespace proxy
