#include "health/health_metrics.h"

#include <utility>

namespace health {

void addMetrics(const Observer& observer, base::MetricRegistry& metrics) {
  using Counts = Observer::Counts;
  for (auto [result, count] : {std::pair{"passed", &Counts::passed}, {"failed", &Counts::failed}})
    metrics.counter(
        "drover_health_probes_total", "Container health probes, by result.",
        [&observer, count = count] { return static_cast<double>(observer.counts().*count); },
        {{"result", result}});
  metrics.gauge("drover_health_checked_containers", "Containers that this node probes.",
                [&observer] { return static_cast<double>(observer.size()); });
}

}  // namespace health
