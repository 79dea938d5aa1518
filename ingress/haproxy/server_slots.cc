#include "ingress/haproxy/server_slots.h"

#include <algorithm>
#include <utility>

namespace ingress {
namespace {

constexpr size_t fewest = 4;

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
  size_t taken = servers.size();
  if (slots.size() < std::max(taken, fewest)) slots.resize(std::max(taken * 2, fewest));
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

AllSlots placeServers(const std::vector<Route>& routes, const AllSlots& before) {
  AllSlots all;
  for (const Route& route : routes) {
    auto known = before.find(route.id);
    Slots& slots = all[route.id];
    bool isServed = (route.isGuard || !route.entries.empty()) && route.problem.empty();
    if (isServed)
      slots = placeServers(route.servers, known == before.end() ? Slots() : known->second);
  }
  return all;
}

bool haveSamePlaces(const AllSlots& one, const AllSlots& other) {
  return std::equal(one.begin(), one.end(), other.begin(), other.end(),
                    [](const auto& a, const auto& b) {
                      return a.first == b.first && a.second.size() == b.second.size();
                    });
}

std::string slotName(size_t place) {
  return "s" + std::to_string(place + 1);
}

// Who comes to a place is asked from the last of its commands on.
std::vector<std::string> slotCommands(const AllSlots* before, const AllSlots& now) {
  std::vector<std::string> commands;
  for (const auto& [route, slots] : now) {
    const Slots none;
    const Slots& known = before && before->contains(route) ? before->at(route) : none;
    if (known == slots) continue;
    for (size_t place = 0; place < slots.size(); place++) {
      const Server& slot = slots[place];
      const Server last = place < known.size() ? known[place] : Server();
      if (before && slot == last) continue;
      const std::string set = "set server " + route + "/" + slotName(place) + " ";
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
