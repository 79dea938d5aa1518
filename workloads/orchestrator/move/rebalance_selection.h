#pragma once

// Which containers a rebalance may move. Pure.

#include <optional>
#include <set>
#include <string>

#include "cluster/catalog/container_record.h"
#include "docker/query.h"

namespace orchestrator {

// Returns whether the labels have io.drover.rebalance=true.
bool asksForRebalancing(const catalog::LabelList& labels);

struct RebalanceSelection {
  bool all = false;  // also containers that do not have the label io.drover.rebalance
  std::optional<std::set<std::string>> containers = {};  // only those with these IDs

  bool includes(const std::string& id, const catalog::LabelList& labels) const;
  // Returns the query that parseRebalanceSelection() reads as this selection.
  std::string query() const;
};

// Reads the parameters `all` and `containers`. Throws ApiError if they are invalid.
RebalanceSelection parseRebalanceSelection(const docker::Query& query);

}  // namespace orchestrator
