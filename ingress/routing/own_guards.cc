#include "ingress/routing/own_guards.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "ingress/routing/conditions.h"

namespace ingress {
namespace {

using labels::Condition;
using labels::Step;

constexpr size_t maxParts = 32;  // of one route

bool isPassword(const Step& step) {
  return step.kind == Step::Kind::basicAuth;
}

// A middleware that is missing may be a guard.
bool mayHaveGuards(const Route& route) {
  return !route.problem.empty() || std::ranges::any_of(route.steps, labels::guardsAccess);
}

// The load balancer never serves such a router, and a route with our labels may be its successor.
bool needsOwnTraefik(const Route& route) {
  return std::ranges::any_of(route.router.middlewares,
                             [](const std::string& each) { return each.ends_with("@file"); });
}

size_t longestPathOf(const Route& route) {
  size_t longest = 0;
  for (const Condition& each : route.router.any) longest = std::max(longest, pathOf(each).size());
  return longest;
}

// Returns whether it matters to `route` which access control `sibling` has.
bool isBoundBy(const Route& route, const Route& sibling) {
  const auto isHttp = [](const Route& each) { return !each.router.isTcp && !each.router.isUdp; };
  if (!isHttp(route) || !isHttp(sibling)) return false;
  const bool hasSameBackend = route.service.isOwn() && sibling.service.isOwn() &&
                              route.service.port == sibling.service.port;
  if (!route.router.hasOwnLabels)
    return sibling.router.hasOwnLabels && (hasSameBackend || mayHaveGuards(sibling));
  if (sibling.router.hasOwnLabels)
    return mayHaveGuards(sibling) && longestPathOf(sibling) > longestPathOf(route);
  return hasSameBackend &&
         (hasDefaultPriority(route.router) || (mayHaveGuards(route) && !needsOwnTraefik(sibling)));
}

// A route that leaves the request to its twin for HTTPS says nothing about access.
bool decidesAccessAt(const Route& route, const Entry& entry) {
  return !redirectsToHttps(route, entry) || (!route.router.hasOwnLabels && mayHaveGuards(route));
}

// Returns whether the sibling's guards also hold on entry points where it is not served. A label
// `entry` prevents that, and so does a middleware that only the user's own Traefik can have.
bool guardsOtherEntries(const Route& sibling, const Route& route) {
  const auto isLimited = [](const Route& each) {
    return each.router.hasOwnLabels && !each.router.entries.empty();
  };
  return !isLimited(sibling) && !isLimited(route) && !needsOwnTraefik(sibling) &&
         std::ranges::any_of(sibling.entries,
                             [&](const Entry& each) { return decidesAccessAt(sibling, each); });
}

// A client cannot send two passwords, so the one for the longer path counts.
bool losesPassword(const Route& sibling, const Route& route) {
  return std::ranges::any_of(sibling.steps, isPassword) &&
         std::ranges::any_of(route.steps, isPassword) &&
         longestPathOf(sibling) <= longestPathOf(route);
}

// Returns `route` with the guards of `sibling`.
Route guardedBy(const Route& sibling, Route route) {
  std::vector<Step> added = sibling.steps;
  std::erase_if(added, [](const Step& each) { return !labels::guardsAccess(each); });
  if (losesPassword(sibling, route)) std::erase_if(added, isPassword);
  if (std::ranges::any_of(added, isPassword)) std::erase_if(route.steps, isPassword);
  std::erase_if(added, [&](const Step& each) { return std::ranges::contains(route.steps, each); });
  // The guards see the request as it was sent, but no password may be sent in clear text.
  const auto redirection = std::ranges::find(route.steps, Step::Kind::redirectScheme, &Step::kind);
  route.steps.insert(redirection == route.steps.end() ? route.steps.begin() : redirection + 1,
                     added.begin(), added.end());
  if (route.problem.empty() && !sibling.problem.empty()) {
    route.problem =
        "it needs the access control of router " + sibling.router.name + ", and " + sibling.problem;
    route.hasMistake = sibling.hasMistake;
  }
  return route;
}

std::vector<Condition> sharedConditions(const Route& route, const Route& sibling) {
  std::vector<Condition> shared;
  for (const Condition& mine : route.router.any) {
    const auto includesMine = [&mine](const Condition& each) {
      return intersection(mine, each) == mine;
    };
    if (std::ranges::any_of(sibling.router.any, includesMine)) {
      shared.push_back(mine);
      continue;
    }
    for (const Condition& theirs : sibling.router.any) {
      if (std::optional<Condition> both = intersection(mine, theirs)) shared.push_back(*both);
    }
  }
  return shared;
}

// Divides the requests of one route among its siblings, which are given in the order of the plan.
class RouteParts {
 public:
  explicit RouteParts(const Route& route) : route_(route), rest_(route), open_(route.entries) {}

  // `isServedThere` selects the route's entry points that the sibling has too, or the others.
  void divide(Route& sibling, bool isServedThere) {
    if (!isServedThere && !guardsOtherEntries(sibling, route_)) return;
    std::vector<Entry> entries = open_;
    std::erase_if(entries, [&](const Entry& each) {
      if (!std::ranges::contains(sibling.entries, each)) return isServedThere;
      return !isServedThere || !decidesAccessAt(sibling, each);
    });
    if (entries.empty()) return;
    std::vector<Condition> shared = sharedConditions(route_, sibling);
    if (shared.empty()) return;
    if (!route_.router.hasOwnLabels && std::ranges::any_of(sibling.steps, labels::guardsAccess) &&
        !losesPassword(sibling, route_))
      sibling.guardedRouters.insert(route_.router.name);
    if (shared == route_.router.any)
      std::erase_if(open_, [&](const Entry& each) { return std::ranges::contains(entries, each); });
    // A sibling that is asked earlier gets these requests itself.
    if (isServedThere && &sibling < &route_) return;
    Route part = guardedBy(sibling, route_);
    if (open_.empty()) {
      rest_ = std::move(part);
      return;
    }
    part.partOf = route_.router.name;
    part.id.clear();
    part.router.name += "+" + sibling.router.name;
    if (std::ranges::any_of(parts_,
                            [&](auto& each) { return each.router.name == part.router.name; }))
      part.router.name += "+" + entries.front().name;
    part.router.any = std::move(shared);
    part.entries = std::move(entries);
    parts_.push_back(std::move(part));
  }

  // Returns the parts that differ from the rest of the route, and then that rest.
  std::vector<Route> finish() {
    while (!parts_.empty() && parts_.back().steps == rest_.steps &&
           parts_.back().problem == rest_.problem)
      parts_.pop_back();
    if (parts_.size() > maxParts) {
      parts_.clear();
      rest_.problem = "too many routes of its container overlap with it; merge some of them";
    }
    parts_.push_back(std::move(rest_));
    return std::move(parts_);
  }

 private:
  const Route& route_;
  Route rest_;
  std::vector<Entry> open_;  // where no sibling has all of its requests yet
  std::vector<Route> parts_;
};

}  // namespace

Siblings siblingsOf(const std::vector<const AllServed::value_type*>& containers) {
  Siblings siblings;
  std::set<std::string_view> defined;
  for (const AllServed::value_type* container : containers) {
    const Served& served = container->second;
    for (const labels::Router& router : served.routes.routers) {
      const bool isFirst = defined.insert(router.name).second;
      if (!served.hasOwnLabels || (!isFirst && served.standing == Served::Standing::out)) continue;
      for (const labels::Router& other : served.routes.routers) {
        // Among routes with drover's labels, only one with a guard matters to the others.
        const bool matters = router.hasOwnLabels != other.hasOwnLabels ||
                             (other.hasOwnLabels && !other.middlewares.empty());
        if (matters && &other != &router) siblings[router.name].insert(other.name);
      }
    }
  }
  return siblings;
}

void shareGuards(std::vector<Route>& routes, const Siblings& siblings) {
  if (siblings.empty()) return;
  std::unordered_map<std::string_view, Route*> byName;
  for (Route& each : routes) byName[each.router.name] = &each;
  std::unordered_map<const Route*, std::vector<Route>> divided;
  for (const Route& route : routes) {
    const auto names = siblings.find(route.router.name);
    if (names == siblings.end()) continue;
    std::set<Route*> binding;
    for (const std::string_view name : names->second) {
      const auto found = byName.find(name);
      if (found != byName.end() && isBoundBy(route, *found->second)) binding.insert(found->second);
    }
    if (binding.empty()) continue;
    RouteParts parts(route);
    for (const bool isServedThere : {true, false}) {
      for (Route* sibling : binding) parts.divide(*sibling, isServedThere);
    }
    divided[&route] = parts.finish();
  }
  std::vector<Route> all;
  all.reserve(routes.size());
  for (Route& route : routes) {
    const auto found = divided.find(&route);
    if (found == divided.end()) {
      all.push_back(std::move(route));
      continue;
    }
    found->second.back().guardedRouters = std::move(route.guardedRouters);
    for (Route& each : found->second) all.push_back(std::move(each));
  }
  routes = std::move(all);
}

}  // namespace ingress
