#include "ingress/balance/balance_metrics.h"

namespace ingress {

void addMetrics(const Balancer& balancer, base::MetricRegistry& metrics) {
  metrics.gauge("drover_balance_routes", "Routes by which requests are sent to containers.",
                [&balancer] { return static_cast<double>(balancer.routes()); });
  metrics.gauge("drover_balance_faulty", "1 while HAProxy does not do what labels ask for, else 0.",
                [&balancer] { return balancer.done().fault.empty() ? 0 : 1; });
  metrics.gauge("drover_balance_update_seconds",
                "How long it last took to bring HAProxy up to date.",
                [&balancer] { return balancer.done().took.count(); });
  metrics.gauge("drover_balance_reloads",
                "How often HAProxy was started or read its configuration.",
                [&balancer] { return static_cast<double>(balancer.done().reloads); });
}

}  // namespace ingress
