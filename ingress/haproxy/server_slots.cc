#include "ingress/haproxy/server_slots.h"

#include <algorithm>
#include <span>
#include <utility>

namespace ingress {
namespace {

// HAProxy reuses a slot's connections even after its address has changed, so a new server takes the
// slot that has been free for longest. Slots are taken in turn, and those still in use come last.
std::vector<size_t> inOrderOfReuse(const Slots& slots) {
  size_t next = slots.size();
  while (next > 0 && slots[next - 1].container.empty()) next--;
  std::vector<size_t> order(slots.size());
  for (size_t& each : order) each = next++ % slots.size();
  std::stable_partition(order.begin(), order.end(),
                        [&](size_t each) { return slots[each].container.empty(); });
  return order;
}

Slots placeServers(const std::vector<Server>& servers, Slots slots) {
  if (std::ranges::equal(servers, std::span(slots).first(servers.size())) &&
      std::ranges::all_of(std::span(slots).subspan(servers.size()),
                          [](const Server& each) { return each.container.empty(); }))
    return slots;
  const std::vector<size_t> order = inOrderOfReuse(slots);
  std::map<std::string_view, const Server*> coming;
  for (const Server& each : servers) coming[each.container] = &each;
  for (Server& slot : slots) {
    if (slot.container.empty()) continue;
    auto found = coming.find(slot.container);
    if (found == coming.end() || slot != *found->second)
      slot = found == coming.end() ? Server() : *found->second;
    if (found != coming.end()) coming.erase(found);
  }
  auto place = order.begin();
  for (const auto& [id, server] : coming) {
    while (!slots[*place].container.empty()) ++place;
    slots[*place] = *server;
  }
  return slots;
}

// Open connections continue in the state "maint". In "drain", a server would also get the new
// requests of clients with its sticky cookie.
const char* stateOf(const Server& slot) {
  return slot.container.empty() || slot.isStopping ? "maint" : "ready";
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
