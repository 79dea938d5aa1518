#include "ingress/port_metrics.h"

namespace ingress {

void addMetrics(const PortService& ports, base::MetricRegistry& metrics) {
  metrics.gauge("drover_shared_ports", "Ports at which other nodes answer for this one.",
                [&ports] { return static_cast<double>(ports.shared()); });
  metrics.gauge("drover_shared_ports_sync_failed",
                "1 while ports of other nodes' containers could not be served, else 0.",
                [&ports] { return ports.fault().empty() ? 0 : 1; });
}

}  // namespace ingress
