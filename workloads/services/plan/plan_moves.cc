// Spreads a service's tasks over nodes that have joined or come back, one task at a time.

#include <algorithm>
#include <map>
#include <tuple>

#include "workloads/services/plan/places.h"

namespace services {
namespace {

// A move that came to nothing is tried again no sooner.
constexpr Instant leastPause = std::chrono::seconds(1);

// What a node has of the service.
struct Share {
  uint64_t running = 0;
  uint64_t slot = 0;   // of one of these
  Instant lastEnd{0};  // of a task there: nodes that cannot keep one are tried last
};

}  // namespace

void planMove(const Service& service, const Places& places, const PlanNodes& nodes, Instant now,
              Plan& plan) {
  if (service.status.isUnderWay() || service.status.isPaused()) return;
  std::map<std::string, Share> shares;
  Instant lastChange{0};
  for (const auto& [key, place] : places) {
    uint64_t live = 0;
    for (const Task* each : place.tasks) {
      Share& share = shares[each->node];
      lastChange = std::max(lastChange, each->changed);
      if (isOver(each->state)) share.lastEnd = std::max(share.lastEnd, each->changed);
      if (!isLive(*each)) continue;
      if (each->state != State::running || ++live > 1) return;
      share.running++;
      share.slot = key.first;
    }
  }
  Share from;
  for (const auto& [id, share] : shares) {
    if (share.running > from.running) from = share;
  }
  std::vector<std::tuple<Instant, uint64_t, std::string>> takers;
  for (const auto& [id, node] : nodes) {
    const Share& share = shares[id];
    if (node.takes && share.running + 2 <= from.running)
      takers.emplace_back(share.lastEnd, share.running, id);
  }
  if (takers.empty()) return;
  Instant due = lastChange + std::max<Instant>(*service.asked.rebalancesAfter, leastPause);
  if (now < due) {
    plan.next = std::min(plan.next, due);
    return;
  }
  const std::string& to = std::get<std::string>(*std::min_element(takers.begin(), takers.end()));
  plan.orders.push_back({.what = Order::What::make, .slot = from.slot, .node = to});
}

}  // namespace services
