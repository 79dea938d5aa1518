#include "cluster/agent/agent_metrics.h"

#include "cluster/agent/agent.h"

namespace cluster {

void addMetrics(const Agent& agent, base::MetricRegistry& metrics) {
  metrics.gauge("drover_state_saved", "1 if the state directory is writable, otherwise 0.",
                [&agent] { return agent.saved() ? 1 : 0; });
  metrics.gauge("drover_rotation_waiting",
                "1 if a CA rotation is stalled waiting for a node, otherwise 0.",
                [&agent] { return agent.rotationWaits().empty() ? 0 : 1; });
  metrics.gauge("drover_object_tombstones",
                "Erased cluster objects that still count toward the object limit.",
                [&agent] { return static_cast<double>(agent.tombstones().stored); });
  metrics.counter("drover_object_tombstones_collected_total",
                  "Tombstones of cluster objects that this node has deleted.",
                  [&agent] { return static_cast<double>(agent.tombstones().collected); });
  auto questions = [&](const char* answer, uint64_t Questions::Counts::*count) {
    metrics.counter("drover_list_revalidations_total",
                    "Revalidations of other nodes' cached lists, by result.",
                    [&agent, count] { return static_cast<double>(agent.freshnessCounts().*count); },
                    {{"answer", answer}});
  };
  questions("yes", &Questions::Counts::yes);
  questions("no", &Questions::Counts::no);
  questions("none", &Questions::Counts::unanswered);
}

}  // namespace cluster
