#include "ingress/ports/port_metrics.h"

namespace ingress {

void addMetrics(const PortService& ports, base::MetricRegistry& metrics) {
  metrics.gauge("drover_shared_ports",
                "Ports that this node forwards to containers on other nodes.",
                [&ports] { return static_cast<double>(ports.shared()); });
  metrics.gauge("drover_shared_ports_sync_failed",
                "1 if the routing mesh ports could not be configured, otherwise 0.",
                [&ports] { return ports.fault().empty() ? 0 : 1; });
}

}  // namespace ingress
