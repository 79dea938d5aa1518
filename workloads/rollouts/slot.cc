#include "workloads/rollouts/slot.h"

#include <algorithm>

#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/moving_name.h"
#include "cluster/catalog/retiring_name.h"
#include "docker/merge_json.h"
#include "docker/short_id.h"
#include "labels/update_labels.h"

namespace rollouts {
namespace {

// Compose may have been interrupted after the create, and a later stop must not be swallowed.
constexpr int64_t stopFollowsWithin = 30, removalFollowsWithin = 60;  // seconds

}  // namespace

std::string slotQuery(const labels::Labels& labels) {
  std::vector<std::string> filters;
  for (const char* name : {"project", "service", "container-number"}) {
    const std::string key = std::string("com.docker.compose.") + name;
    filters.push_back(key + "=" + (labels.contains(key) ? labels.at(key) : ""));
  }
  base::JsonWriter json;
  json.object().members("label", filters).endObject();
  return "all=1&filters=" + base::encodeQueryValue(json.text());
}

Slot readSlot(std::string_view list) {
  Slot slot;
  for (std::string_view each :
       docker::jsonElements(list).value_or(std::vector<std::string_view>())) {
    const std::string id(base::text(base::parseJson(each), "Id"));
    const std::optional<catalog::ContainerFacts> facts = catalog::containerFacts(id, each);
    if (!facts || facts->names.empty()) continue;
    const labels::Labels own = catalog::labelMapOf(*facts);
    if (!labels::isComposeReplica(own)) continue;
    const std::string& name = facts->names.front();
    slot.push_back({id, name, facts->state, facts->created, labels::startsFirst(own),
                    catalog::parseRetiringName(name, id),
                    catalog::parseMovingName(name).value_or(catalog::MovingName()).shortId,
                    facts->isOnHostNetwork, facts->hasStartingName});
  }
  return slot;
}

const SlotMember* findMember(const Slot& slot, std::string_view id) {
  const auto found = std::ranges::find(slot, id, &SlotMember::id);
  return found == slot.end() ? nullptr : &*found;
}

const SlotMember* retiringIn(const Slot& slot) {
  const SlotMember* retiring = nullptr;
  for (const SlotMember& each : slot) {
    if (each.formerName && (!retiring || each.isRunning())) retiring = &each;
  }
  return retiring;
}

const SlotMember* successorIn(const Slot& slot) {
  const SlotMember* best = nullptr;
  for (const SlotMember& each : slot) {
    if (each.formerName || !each.replaces.empty()) continue;
    if (!best ||
        std::pair(each.isRunning(), each.created) > std::pair(best->isRunning(), best->created))
      best = &each;
  }
  return best;
}

const SlotMember* updateOf(const Slot& slot, std::string_view id) {
  const auto found = std::ranges::find(slot, docker::shortId(id), &SlotMember::replaces);
  return found == slot.end() ? nullptr : &*found;
}

Effect effectOf(Request request, const Slot& slot, std::string_view id, int64_t now) {
  const SlotMember* target = findMember(slot, id);
  if (!target || target->formerName) return Effect::none;
  const std::string prefix = std::string(docker::shortId(id)) + "_";
  const auto successor = std::ranges::find_if(slot, [&prefix](const SlotMember& each) {
    return each.state == "created" && each.startsFirst && each.name.starts_with(prefix);
  });
  const bool isServed = std::ranges::any_of(
      slot, [](const SlotMember& each) { return each.formerName && each.isRunning(); });
  // `compose down` stops before it removes. `compose rm` must not end a container that runs.
  if (successor == slot.end())
    return request == Request::remove && isServed ? Effect::none : Effect::endsSlot;
  // Its process has the host's ports, which the successor could not publish.
  if (target->isOnHostNetwork) return Effect::none;
  // A successor that has never become ready is replaced at once.
  const int64_t limit = request == Request::stop ? stopFollowsWithin : removalFollowsWithin;
  return target->isRunning() && !isServed && now - successor->created <= limit ? Effect::deferred
                                                                               : Effect::none;
}

}  // namespace rollouts
