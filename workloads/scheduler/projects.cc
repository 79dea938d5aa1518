#include "workloads/scheduler/projects.h"

#include <algorithm>
#include <tuple>

#include "labels/fields.h"
#include "labels/text.h"
#include "workloads/scheduler/filters.h"

namespace scheduler {
namespace {

constexpr std::string_view composeProjectLabel = "com.docker.compose.project";

bool isPlacementLabel(const std::pair<const std::string, std::string>& label) {
  constexpr std::string_view prefixes[] = {
      "io.drover.node",        "io.drover.constraint",        "io.drover.affinity",
      "io.drover.strategy",    "io.drover.spread-by",         "io.drover.max-per-node",
      "io.drover.global",      "io.rancher.scheduler.",       "com.docker.swarm.constraints",
      "com.docker.swarm.task", "com.docker.swarm.affinities", "com.docker.swarm.whitelists"};
  if (label.first == "io.drover.placement")
    return labels::equalIgnoringCase(label.second, "spread");
  return std::ranges::any_of(prefixes, [&](auto each) { return label.first.starts_with(each); });
}

// A project that was spread has its home where its bind mounts are, or else most of its containers.
std::string homeOfProject(const std::string& project, const World& world,
                          const std::string& asked) {
  for (std::string_view field : {labels::field::projectBinds, labels::field::projectHome}) {
    std::vector<uint32_t> counts(world.slots());
    for (const ValueIndex::Count& each : world.find(field, project)) counts[each.node] = each.times;
    std::tuple<uint32_t, bool, std::string> best;
    for (const auto& [id, node] : world.nodes()) {
      if (isInService(*node)) best = std::max(best, {counts[node->slot], id == asked, id});
    }
    if (std::get<uint32_t>(best) > 0) return std::get<std::string>(best);
  }
  return asked;
}

}  // namespace

bool followsProject(const labels::Labels& labels) {
  if (!labels.contains(composeProjectLabel)) return false;
  auto number = labels.find("com.docker.compose.container-number");
  return (number == labels.end() || number->second == "1") &&
         std::ranges::none_of(labels, isPlacementLabel);
}

bool isPlacedByRules(const labels::Policy& policy) {
  return policy.isTask || policy.global || !policy.node.empty() || !policy.constraints.empty() ||
         !policy.affinities.empty() || !policy.whitelist.empty() ||
         std::ranges::any_of(policy.labels, isPlacementLabel);
}

bool hasSamePlacementLabels(const labels::Labels& one, const labels::Labels& other) {
  const auto placing = [](labels::Labels all) {
    std::erase_if(all, [](const auto& each) { return !isPlacementLabel(each); });
    return all;
  };
  return placing(one) == placing(other);
}

ProjectPlacement projectPlacement(const labels::Policy& policy, const World& world,
                                  const std::string& asked) {
  if (!policy.labels.contains(composeProjectLabel) || policy.isTask || policy.global) return {};
  ProjectPlacement placement{"", homeOfProject(policy.identity.project, world, asked)};
  // Classic Swarm's rules come in the environment.
  const bool hasRules = !policy.constraints.empty() || !policy.affinities.empty();
  if (followsProject(policy.labels) && !hasRules) placement.preferred = placement.home;
  labels::Identity first = policy.identity;
  first.number = "1";
  placement.awaitsFirstReplica = !policy.identity.number.empty() && first != policy.identity &&
                                 world.find(labels::field::unit, first.unit(first.service)).empty();
  const Container* replaced = policy.replaces.empty() ? nullptr : world.container(policy.replaces);
  if (replaced && labels::identityOf(replaced->labels) == policy.identity)
    placement.preferred = replaced->node;
  return placement;
}

}  // namespace scheduler
