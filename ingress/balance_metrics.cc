#include "ingress/balance_metrics.h"

namespace ingress {

void addMetrics(const Balancer& balancer, base::MetricRegistry& metrics) {
  metrics.gauge("drover_balance_routes", "Load balancer routes.",
                [&balancer] { return static_cast<double>(balancer.routes()); });
  metrics.gauge("drover_balance_sync_failed",
                "1 if HAProxy's configuration could not be applied, otherwise 0.",
                [&balancer] { return balancer.done().fault.empty() ? 0 : 1; });
  metrics.gauge("drover_balance_update_seconds", "Duration of the last update of HAProxy.",
                [&balancer] { return balancer.done().took.count(); });
  auto reloads = [&balancer] { return static_cast<double>(balancer.done().reloads); };
  metrics.counter("drover_balance_reloads_total", "Starts and reloads of HAProxy.", reloads);
  metrics.gauge("drover_balance_reloads", "Alias of drover_balance_reloads_total.", reloads);
}

}  // namespace ingress
