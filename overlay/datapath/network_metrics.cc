#include "overlay/datapath/network_metrics.h"

namespace overlay {

void addMetrics(const DataPath& dataPath, const NetworkDirectory& networks,
                base::MetricRegistry& metrics) {
  metrics.gauge("drover_networks", "Overlay networks in the cluster.",
                [&networks] { return static_cast<double>(networks.all().size()); });
  metrics.gauge(
      "drover_network_peers_unreachable",
      "Nodes that are unreachable over overlay networks, or reachable only with small packets.",
      [&dataPath] { return static_cast<double>(dataPath.closedWays().size()); });
  metrics.gauge("drover_network_sync_failed",
                "1 if the kernel's network configuration could not be applied, otherwise 0.",
                [&dataPath] { return dataPath.fault().empty() ? 0 : 1; });
}

}  // namespace overlay
