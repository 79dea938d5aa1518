#include "cluster/catalog/retiring_name.h"

#include <algorithm>

#include "cluster/catalog/moving_name.h"
#include "docker/short_id.h"
#include "labels/update_labels.h"

namespace catalog {
namespace {

std::optional<std::string> withoutSuffix(std::string_view name, const std::string& suffix) {
  if (name.size() <= suffix.size() || !name.ends_with(suffix)) return std::nullopt;
  return std::string(name.substr(0, name.size() - suffix.size()));
}

}  // namespace

std::string retiringName(std::string_view name, std::string_view id) {
  return std::string(name).append(retiringMark).append(docker::shortId(id));
}

std::optional<std::string> parseRetiringName(std::string_view name, std::string_view id) {
  if (id.size() < docker::shortIdSize) return std::nullopt;
  return withoutSuffix(name, retiringName("", id));
}

std::string startingName(std::string_view name, std::string_view id) {
  return std::string(name).append(".starting.").append(docker::shortId(id));
}

std::optional<std::string> parseStartingName(std::string_view name, std::string_view id) {
  if (id.size() < docker::shortIdSize) return std::nullopt;
  return withoutSuffix(name, startingName("", id));
}

bool isRetiring(std::string_view id, const ContainerFacts& facts) {
  return !facts.names.empty() && parseRetiringName(facts.names.front(), id);
}

std::set<std::string> heldSuccessors(const std::vector<docker::ContainerTable::Plain>& listed,
                                     const std::multiset<std::string>& stopping) {
  std::set<std::string> held;
  const auto mentions = [](const docker::ContainerTable::Plain& each, std::string_view text) {
    return each.json.contains(text);
  };
  for (const docker::ContainerTable::Plain& each : listed) {
    if (!each.running || !each.health.empty() || !mentions(each, labels::updateOrderLabel))
      continue;
    const std::optional<ContainerFacts> facts = containerFacts(each.id, each.json);
    if (!facts || facts->names.empty() || isRetiring(each.id, *facts)) continue;
    const labels::Labels own = labelMapOf(*facts);
    if (!labels::startsFirst(own)) continue;
    const std::optional<MovingName> moving = parseMovingName(facts->names.front());
    const auto isServingPredecessor = [&](const docker::ContainerTable::Plain& other) {
      if (!other.running || stopping.contains(other.id)) return false;
      if (moving) return other.id.starts_with(moving->shortId);
      if (!mentions(other, retiringMark)) return false;
      const std::optional<ContainerFacts> its = containerFacts(other.id, other.json);
      return its && isRetiring(other.id, *its) &&
             labels::identityOf(labelMapOf(*its)) == labels::identityOf(own);
    };
    if (std::ranges::any_of(listed, isServingPredecessor)) held.insert(each.id);
  }
  return held;
}

}  // namespace catalog
