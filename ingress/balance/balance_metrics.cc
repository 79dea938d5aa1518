#include "ingress/balance/balance_metrics.h"

namespace ingress {

void addMetrics(const Balancer& balancer, base::MetricRegistry& metrics) {
  metrics.gauge("drover_balance_routes", "Routes by which requests are sent to containers.",
                [&balancer] { return static_cast<double>(balancer.routes()); });
  metrics.gauge("drover_balance_sync_failed",
                "1 while HAProxy does not do what labels ask for, else 0.",
                [&balancer] { return balancer.done().fault.empty() ? 0 : 1; });
  metrics.gauge("drover_balance_update_seconds",
                "How long it last took to bring HAProxy up to date.",
                [&balancer] { return balancer.done().took.count(); });
  auto reloads = [&balancer] { return static_cast<double>(balancer.done().reloads); };
  metrics.counter("drover_balance_reloads_total", "Starts and reloads of HAProxy.", reloads);
  metrics.gauge("drover_balance_reloads", "Alias of drover_balance_reloads_total.", reloads);
}

}  // namespace ingress
