#include "ingress/routing/own_guards.h"

#include <re2/re2.h>

#include <algorithm>
#include <cctype>
#include <iterator>

#include "ingress/routing/balance_plan.h"
#include "ingress/routing/conditions.h"

namespace ingress {
namespace {

using labels::Condition;
using labels::Matcher;
using labels::Router;
using labels::Step;

// Each overlapping route can double the parts. Beyond this number, a whole router is guarded.
constexpr size_t maxParts = 64;

std::vector<Step> guardsDefinedFor(const Router& router, const labels::Routes& routes) {
  std::vector<Step> guards;
  for (const labels::Middleware& each : routes.middlewares) {
    if (std::ranges::count(router.middlewares, each.name) > 0)
      std::ranges::copy_if(each.steps, std::back_inserter(guards), guardsAccess);
  }
  return guards;
}

// Such a route, as for metrics, is not reached through the other one's entry points.
bool hasPortsOfItsOwn(const Router& own, const Router& other) {
  return !own.entries.empty() &&
         std::ranges::all_of(own.entries, [&other](const std::string& each) {
           return !each.empty() && std::isdigit(static_cast<unsigned char>(each.front())) &&
                  std::ranges::count(other.entries, each) == 0;
         });
}

// The wildcard of VIRTUAL_HOST spans several labels, and ours only one.
std::string deepWildcard(std::string expression) {
  constexpr std::string_view oneLabel = "[^.]+";
  if (const size_t at = expression.find(oneLabel); at != std::string::npos)
    expression.replace(at, oneLabel.size(), ".+");
  return expression;
}

// Unlike coversRequests(), it lets a wildcard cover its hosts.
bool includesRequests(Condition wide, const Condition& narrow) {
  const auto isHost = [](const Matcher& each) {
    return each.kind == Matcher::Kind::host && !each.isNot;
  };
  const auto host = std::ranges::find_if(narrow, isHost);
  std::erase_if(wide, [&](const Matcher& each) {
    if (!isHost(each) || !each.isRegex || host == narrow.end()) return false;
    return host->isRegex ? deepWildcard(host->value) == deepWildcard(each.value)
                         : RE2::PartialMatch(host->value, RE2(each.value, RE2::Quiet));
  });
  return coversRequests(wide, narrow);
}

// Returns the requests of `other` that `own` asks for too.
std::vector<Condition> sharedConditions(const Router& own, const Router& other) {
  const auto isPath = [](const Matcher& each) {
    return each.kind == Matcher::Kind::path || each.kind == Matcher::Kind::pathPrefix;
  };
  std::vector<Condition> shared;
  for (const Condition& theirs : other.any) {
    const auto includes = [&theirs](const Condition& each) {
      return includesRequests(each, theirs);
    };
    if (std::ranges::any_of(own.any, includes)) {
      shared.push_back(theirs);
      continue;
    }
    for (const Condition& mine : own.any) {
      Condition myHost = mine, theirHost = theirs, both = mine;
      std::erase_if(myHost, isPath);
      std::erase_if(theirHost, isPath);
      const bool hostsMeet =
          includesRequests(myHost, theirHost) || includesRequests(theirHost, myHost);
      const bool pathsMeet =
          pathOf(mine).starts_with(pathOf(theirs)) || pathOf(theirs).starts_with(pathOf(mine));
      if (!hostsMeet || !pathsMeet) continue;
      std::ranges::copy_if(theirs, std::back_inserter(both), [&mine](const Matcher& each) {
        return std::ranges::count(mine, each) == 0;
      });
      shared.push_back(std::move(both));
    }
  }
  return shared;
}

// sortByPriority() asks such a route first, and it must stay ahead of the other one's guarded part.
bool isForLongerPath(const Router& own, const Router& other) {
  const auto isBelowOther = [&other](const Condition& mine) {
    return !exactHost(mine).empty() &&
           std::ranges::any_of(other.any, [&mine](const Condition& theirs) {
             return coversRequests(theirs, mine) && pathOf(mine).size() > pathOf(theirs).size();
           });
  };
  return hasPriorityOfOurLabels(own) && hasDefaultPriority(other) &&
         std::ranges::all_of(own.any, isBelowOther);
}

// Returns the guards of `own` that `other` can take. A client cannot send two passwords.
labels::Middleware guardsFor(const Router& other, const Router& own, const labels::Routes& routes) {
  labels::Middleware guards{guardsPrefixOf(own) + "guards", guardsDefinedFor(own, routes)};
  if (std::ranges::count(guardsDefinedFor(other, routes), Step::Kind::basicAuth, &Step::kind) > 0) {
    guards.name = guardsPrefixOf(own) + "allow";
    std::erase_if(guards.steps,
                  [](const Step& each) { return each.kind == Step::Kind::basicAuth; });
  }
  return guards;
}

}  // namespace

std::string guardsPrefixOf(const Router& own) {
  return own.name + "+";
}

void extendOwnGuards(labels::Routes& routes) {
  if (std::ranges::all_of(routes.routers, &Router::hasOwnLabels)) return;
  const labels::Routes labeled = routes;
  for (size_t i = 0; i < labeled.routers.size(); i++) {
    const Router& own = labeled.routers[i];
    if (!own.hasOwnLabels) continue;
    // This includes the parts that were added for other routes, which need these guards too.
    for (size_t k = 0, count = routes.routers.size(); k < count; k++) {
      Router other = routes.routers[k];
      if (other.hasOwnLabels || other.isTcp || other.isUdp || hasPortsOfItsOwn(own, other))
        continue;
      const labels::Middleware guards = guardsFor(other, own, routes);
      std::vector<Condition> shared = sharedConditions(own, other);
      if (guards.steps.empty() || shared.empty()) continue;
      if (std::ranges::count(routes.middlewares, guards) == 0) routes.middlewares.push_back(guards);
      // The guards follow a redirection to HTTPS, so that no password is sent in clear text.
      other.middlewares.push_back(guards.name);
      if (shared == other.any || routes.routers.size() >= labeled.routers.size() + maxParts) {
        routes.routers[k] = std::move(other);
        continue;
      }
      if (isForLongerPath(own, other))
        routes.routers[i].priority = std::max(routes.routers[i].priority, other.priority + 2);
      other.name += "+" + own.name;
      other.any = std::move(shared);
      other.priority++;
      routes.routers.push_back(std::move(other));
    }
  }
}

}  // namespace ingress
