#include "ingress/haproxy/server_slots.h"

#include <algorithm>
#include <utility>

namespace ingress {
namespace {

Slots placeServers(const std::vector<Server>& servers, Slots slots) {
  std::map<std::string_view, const Server*> coming;
  for (const Server& each : servers) coming[each.container] = &each;
  for (Server& slot : slots) {
    if (slot.container.empty()) continue;
    auto found = coming.find(slot.container);
    if (found == coming.end() || slot != *found->second)
      slot = found == coming.end() ? Server() : *found->second;
    if (found != coming.end()) coming.erase(found);
  }
  auto slot = slots.begin();
  for (const auto& [id, server] : coming) {
    while (!slot->container.empty()) ++slot;
    *slot = *server;
  }
  return slots;
}

const char* stateOf(const Server& slot) {
  if (slot.container.empty()) return "maint";
  return slot.isStopping ? "drain" : "ready";
}

}  // namespace

std::optional<AllSlots> placeServers(const std::vector<Route>& routes, const Layout& layout,
                                     const AllSlots& before) {
  std::map<std::string_view, const Route*> unplaced;
  for (const Route& each : routes) {
    if (needsBackend(each)) unplaced[each.id] = &each;
  }
  AllSlots all;
  for (const BackendPool& pool : layout.pools) {
    for (const Backend& backend : pool.backends) {
      const auto entry = unplaced.extract(backend.route);
      const Route* route = entry ? entry.mapped() : nullptr;
      const auto known = before.find(backend.name);
      Slots& slots = all[backend.name];
      const bool isServed = route && route->problem.empty();
      if (isServed && route->servers.size() > pool.slots) return std::nullopt;
      if (isServed && known != before.end()) slots = known->second;
      slots.resize(pool.slots);
      if (isServed) slots = placeServers(route->servers, std::move(slots));
    }
  }
  if (!unplaced.empty()) return std::nullopt;
  return all;
}

std::string slotName(size_t place) {
  return "s" + std::to_string(place + 1);
}

// Who comes to a place is asked from the last of its commands on.
std::vector<std::string> slotCommands(const AllSlots* before, const AllSlots& now) {
  std::vector<std::string> commands;
  for (const auto& [backend, slots] : now) {
    const Slots none;
    const Slots& known = before && before->contains(backend) ? before->at(backend) : none;
    if (known == slots) continue;
    for (size_t place = 0; place < slots.size(); place++) {
      const Server& slot = slots[place];
      const Server last = place < known.size() ? known[place] : Server();
      if (before && slot == last) continue;
      const std::string set = "set server " + backend + "/" + slotName(place) + " ";
      bool isTaken = !slot.container.empty();
      bool isElsewhere = isTaken && (slot.address != last.address || slot.port != last.port);
      if (isElsewhere && !last.container.empty()) commands.push_back(set + "state maint");
      if (isElsewhere)
        commands.push_back(set + "addr " + slot.address + " port " + std::to_string(slot.port));
      if (isTaken && (last.container.empty() || slot.weight != last.weight))
        commands.push_back(set + "weight " + std::to_string(slot.weight));
      commands.push_back(set + "state " + stateOf(slot));
    }
  }
  return commands;
}

}  // namespace ingress
