#include "ingress/routing/own_guards.h"

#include <algorithm>
#include <cctype>
#include <iterator>

#include "ingress/routing/balance_plan.h"
#include "ingress/routing/conditions.h"

namespace ingress {
namespace {

using labels::Condition;
using labels::Router;

std::vector<labels::Step> guardsDefinedFor(const Router& router, const labels::Routes& routes) {
  std::vector<labels::Step> guards;
  for (const labels::Middleware& each : routes.middlewares) {
    if (std::ranges::count(router.middlewares, each.name) > 0)
      std::ranges::copy_if(each.steps, std::back_inserter(guards), guardsAccess);
  }
  return guards;
}

// Returns false for a route to another server or port, and for one with a host port of its own.
bool leadsToSameServer(const Router& own, const Router& other, const labels::Routes& routes) {
  const auto portOf = [&routes](const Router& router) {
    const auto found =
        std::ranges::find(routes.services, router.service, &labels::RoutedService::name);
    return found != routes.services.end() && found->isOwn() ? found->port : 0;
  };
  const auto isOwnPort = [&other](const std::string& entry) {
    return !entry.empty() && std::isdigit(static_cast<unsigned char>(entry.front())) &&
           std::ranges::count(other.entries, entry) == 0;
  };
  return portOf(own) != 0 && portOf(own) == portOf(other) &&
         (own.entries.empty() || !std::ranges::all_of(own.entries, isOwnPort));
}

// Returns the narrower one of each pair of conditions in which one covers the other.
std::vector<Condition> sharedConditions(const Router& own, const Router& other) {
  std::vector<Condition> shared;
  for (const Condition& theirs : other.any) {
    const auto covers = [&theirs](const Condition& each) { return coversRequests(each, theirs); };
    if (std::ranges::any_of(own.any, covers)) {
      shared.push_back(theirs);
      continue;
    }
    for (const Condition& mine : own.any) {
      // A route for a path of all hosts applies to the other one's host.
      Condition both = mine;
      if (exactHost(mine).empty() && !pathOf(mine).empty() && pathOf(theirs).empty())
        both.insert(both.begin(), theirs.begin(), theirs.end());
      if (coversRequests(theirs, both)) shared.push_back(std::move(both));
    }
  }
  return shared;
}

bool isWithinRouter(const Router& narrow, const Router& wide) {
  return std::ranges::all_of(narrow.any, [&wide](const Condition& condition) {
    return std::ranges::any_of(
        wide.any, [&](const Condition& each) { return coversRequests(each, condition); });
  });
}

}  // namespace

void extendOwnGuards(labels::Routes& routes) {
  if (std::ranges::count(routes.routers, true, &Router::hasOwnLabels) == std::ssize(routes.routers))
    return;
  std::vector<Router> added;
  const labels::Routes labeled = routes;
  for (Router& own : routes.routers) {
    const labels::Middleware guards{own.name + "-guards", guardsDefinedFor(own, labeled)};
    if (!own.hasOwnLabels || guards.steps.empty()) continue;
    for (Router& other : routes.routers) {
      if (other.hasOwnLabels || other.isTcp || other.isUdp ||
          !leadsToSameServer(own, other, labeled) || !guardsDefinedFor(other, labeled).empty())
        continue;
      std::vector<Condition> shared = sharedConditions(own, other);
      if (shared.empty()) continue;
      if (std::ranges::count(routes.middlewares, guards) == 0) routes.middlewares.push_back(guards);
      // The route with drover's labels keeps its other options where it is served itself.
      if (isWithinRouter(own, other)) own.priority = std::max(own.priority, other.priority + 2);
      if (shared == other.any) {
        other.middlewares.push_back(guards.name);
        continue;
      }
      Router& part = added.emplace_back(other);
      part.name += "+" + own.name;
      part.any = std::move(shared);
      part.priority++;
      part.middlewares.insert(part.middlewares.begin(), guards.name);
    }
  }
  routes.routers.insert(routes.routers.end(), added.begin(), added.end());
}

}  // namespace ingress
