#pragma once

// Service discovery for Prometheus (http_sd_configs), and scrapes of containers through their node.
// Only the port and path in a container's label io.drover.metrics can be reached.

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/catalog/context.h"
#include "operations/monitoring/container_watch.h"

namespace monitoring {

inline constexpr std::string_view containerMetricsPath = "/metrics/containers/";

// Returns the label `instance` for each container of a node. For a task it is SERVICE.SLOT, or
// SERVICE.NODE in a global service, so that the task's replacement continues its series. Other
// containers have their names, and so does a second task of the same slot during an update.
std::vector<std::string> instanceLabels(const std::vector<RunningContainer>& containers,
                                        const std::string& nodeName);

class ScrapeTargets {
 public:
  // Both must outlive it.
  ScrapeTargets(catalog::Context& context, const ContainerWatch& watch)
      : c_(context), watch_(watch) {}

  // Returns the response to GET /targets. `host` and `port` are those of this node's metrics
  // listener. Other nodes are assumed to use the same port on their cluster address.
  std::string list(const std::string& host, uint16_t port) const;

  // Returns the metrics of a container on this node. Throws base::ApiError.
  base::Task<std::string> scrape(std::string containerId) const;

 private:
  catalog::Context& c_;
  const ContainerWatch& watch_;
};

}  // namespace monitoring
