#include "workloads/services/plan/scale_down.h"

#include <algorithm>

namespace services {
namespace {

// The volumes of the other replicas began empty, so a scale-down keeps such a slot.
bool usesOriginal(const Place& place, const PlanNodes& nodes) {
  const auto last =
      std::ranges::find_if(place.tasks, [](const Task* each) { return !each->node.empty(); });
  if (last == place.tasks.end()) return false;
  const auto node = nodes.find((*last)->node);
  return node != nodes.end() && node->second.hasOriginal;
}

bool runsOnLiveNode(const Task& task, const PlanNodes& nodes) {
  const auto node = nodes.find(task.node);
  return isWanted(task) && task.state == State::running && node != nodes.end() &&
         !node->second.isLost;
}

}  // namespace

std::vector<PlaceKey> surplusPlaces(const Service& service, const Places& places,
                                    const PlanNodes& nodes, bool mayBeBroken) {
  enum class Need { serving, unverified, idle };
  std::map<std::pair<Need, std::string>, uint64_t> perNode;
  // Each slot has its need and its rank on its node.
  std::vector<std::pair<std::pair<Need, uint64_t>, PlaceKey>> ranked;
  for (const auto& [key, place] : places) {
    std::pair<Need, std::string> best(Need::idle, "");
    for (const Task* each : place.tasks) {
      if (!runsOnLiveNode(*each, nodes)) continue;
      const bool isNew = mayBeBroken && each->revision == service.revision;
      if (const Need need = isNew ? Need::unverified : Need::serving; need < best.first)
        best = {need, each->node};
    }
    ranked.push_back({{best.first, ++perNode[best]}, key});
  }
  std::sort(ranked.begin(), ranked.end());
  const auto withData = std::ranges::find_if(
      ranked, [&](const auto& each) { return usesOriginal(places.at(each.second), nodes); });
  if (withData != ranked.end()) std::rotate(ranked.begin(), withData, withData + 1);
  std::vector<PlaceKey> surplus;
  for (; ranked.size() > service.asked.replicas; ranked.pop_back())
    surplus.push_back(ranked.back().second);
  return surplus;
}

}  // namespace services
