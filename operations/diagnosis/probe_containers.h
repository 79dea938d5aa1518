#pragma once

// This node's part of a traffic check: it starts a test container on the check's network, runs the
// tests in it, and removes it.

#include <string>

#include "cluster/catalog/context.h"
#include "cluster/catalog/controller.h"
#include "operations/diagnosis/traffic_checks.h"
#include "overlay/module.h"
#include "workloads/orchestrator/images/embedded_image.h"

namespace diagnosis {

// The names of the networks and containers start with this.
inline constexpr std::string_view probePrefix = "drover-doctor-";

class ProbeContainers {
 public:
  // Both must outlive it.
  ProbeContainers(catalog::Context& context, overlay::Module& overlay);

  // Takes and returns JSON, and throws base::ApiError. Each request has the `network`'s ID.
  //   start   {port}    returns {address}
  //   test    {probes}  returns {Checks}
  //   remove
  base::Task<std::string> handle(std::string step, std::string request);

 private:
  base::Task<std::string> start(overlay::Network network, uint64_t port);
  base::Task<std::string> test(overlay::Network network, std::vector<Probe> others);
  base::Task<std::string> execute(std::string container, std::vector<std::string> command);
  base::Task<std::string> addressOf(overlay::Network network);
  base::Task<> remove(overlay::Network network);
  base::Task<> removeOrphans();
  std::string nameIn(const overlay::Network& network) const;

  catalog::Context& context_;
  overlay::Module& overlay_;
  orchestrator::EmbeddedImage image_;
  catalog::Controller orphans_;
};

}  // namespace diagnosis
