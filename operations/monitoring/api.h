#pragma once

// The routes /drover/stats, /drover/history and /drover/history/events. The node that receives a
// request collects a part from every node and merges the parts.

#include <optional>
#include <string>
#include <vector>

#include "cluster/catalog/context.h"
#include "operations/monitoring/history.h"
#include "workloads/services/store/service_directory.h"

namespace monitoring {

class Api {
 public:
  // Registers the routes. All must outlive it. `history` is empty while none is kept.
  Api(catalog::Context& context, const services::ServiceDirectory& services, const Sample& latest,
      std::optional<History>& history);

 private:
  struct Parts {
    std::vector<std::string> bodies;
    api::Gaps gaps;
  };
  base::Task<Parts> collect(std::vector<cluster::Node> nodes, std::string target,
                            base::Task<std::string> ownPart);
  std::vector<cluster::Node> resolve(HistoryQuery& query) const;

  base::Task<base::Encoded<api::Stats>> stats();
  base::Task<api::History> chart(HistoryQuery query);
  base::Task<api::EventHistory> events(EventQuery query);
  base::Task<std::string> ownStats() const;
  base::Task<std::string> ownChart(HistoryQuery query);
  base::Task<std::string> ownEvents(EventQuery query);

  catalog::Context& c_;
  const services::ServiceDirectory& services_;
  const Sample& latest_;
  std::optional<History>& history_;
};

// Returns this node, in a cluster or not.
cluster::Node ownNode(const cluster::Nodes& nodes);

}  // namespace monitoring
