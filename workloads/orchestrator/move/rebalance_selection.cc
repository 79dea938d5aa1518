#include "workloads/orchestrator/move/rebalance_selection.h"

#include <sstream>

#include "base/api_error.h"
#include "labels/quantity.h"

namespace orchestrator {
namespace {

constexpr std::string_view rebalanceLabel = "io.drover.rebalance";
constexpr size_t fullIdLength = 64;

}  // namespace

bool asksForRebalancing(const catalog::LabelList& labels) {
  const std::string* value = catalog::findLabel(labels, rebalanceLabel);
  return value && labels::parseBoolean(*value) == true;
}

bool RebalanceSelection::includes(const std::string& id, const catalog::LabelList& labels) const {
  if (containers && !containers->contains(id)) return false;
  return asksForRebalancing(labels) || (all && !catalog::findLabel(labels, rebalanceLabel));
}

std::string RebalanceSelection::query() const {
  std::string text = all ? "all=1" : "all=0";
  if (!containers) return text;
  std::string ids;
  for (const std::string& id : *containers) ids.append(ids.empty() ? "" : ",").append(id);
  return text + "&containers=" + ids;
}

RebalanceSelection parseRebalanceSelection(const docker::Query& query) {
  if (!query.fault.empty()) throw base::ApiError(400, "invalid query: " + query.fault);
  RebalanceSelection selection{query.flag("all")};
  if (!query.has("containers")) return selection;
  std::set<std::string>& containers = selection.containers.emplace();
  std::istringstream ids(query.value("containers"));
  for (std::string id; std::getline(ids, id, ',');) {
    if (id.size() != fullIdLength || id.find_first_not_of("0123456789abcdef") != std::string::npos)
      throw base::ApiError(400,
                           "invalid parameter containers: use full container IDs, separated by "
                           "commas, as GET /drover/rebalance lists them");
    containers.insert(id);
  }
  return selection;
}

}  // namespace orchestrator
