#include "overlay/network_metrics.h"

namespace overlay {

void addMetrics(const DataPath& dataPath, const NetworkDirectory& networks,
                base::MetricRegistry& metrics) {
  metrics.gauge("drover_networks", "Networks of the cluster.",
                [&networks] { return static_cast<double>(networks.all().size()); });
  metrics.gauge("drover_network_peers_unreachable",
                "Nodes whose containers ours do not reach, or with small packets only.",
                [&dataPath] { return static_cast<double>(dataPath.closedWays().size()); });
  metrics.gauge("drover_network_sync_failed",
                "1 while something could not be put into the kernel, else 0.",
                [&dataPath] { return dataPath.fault().empty() ? 0 : 1; });
}

}  // namespace overlay
