#include "ingress/routing/own_guards.h"

#include <re2/re2.h>

#include <algorithm>
#include <cctype>
#include <iterator>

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

// Unlike coversRequests(), it lets a wildcard cover its hosts, and a prefix its longer paths.
bool includesRequests(Condition wide, const Condition& narrow) {
  const auto isHost = [](const Matcher& each) {
    return each.kind == Matcher::Kind::host && !each.isNot;
  };
  const auto host = std::ranges::find_if(narrow, isHost);
  std::erase_if(wide, [&](const Matcher& each) {
    if (each.kind == Matcher::Kind::pathPrefix && !each.isNot && !each.isRegex)
      return pathOf(narrow).starts_with(each.value);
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

// separateRouteNames() may have added "@HOST" to the name.
std::string guardsPrefixOf(const Router& own) {
  return own.name.substr(0, own.name.find('@')) + "+";
}

bool haveOneBackend(const Router& one, const Router& other, const labels::Routes& routes) {
  const auto portOf = [&routes](const Router& router) {
    const auto found =
        std::ranges::find(routes.services, router.service, &labels::RoutedService::name);
    return found != routes.services.end() && found->isOwn() ? found->port : 0;
  };
  return portOf(one) != 0 && portOf(one) == portOf(other);
}

bool isPassword(const Step& step) {
  return step.kind == Step::Kind::basicAuth;
}

const labels::Middleware* definitionOf(const std::string& name, const labels::Routes& routes) {
  const auto found = std::ranges::find(routes.middlewares, name, &labels::Middleware::name);
  return found == routes.middlewares.end() ? nullptr : &*found;
}

// Returns the middlewares of `other` that `own` needs where it is served in its place. One that
// another container defines may be a guard. A path without guards is exempt only by a `priority`.
std::vector<std::string> inheritedGuards(const Router& own, const Router& other,
                                         const labels::Routes& routes) {
  const bool hasGuards = !guardsDefinedFor(own, routes).empty();
  const auto replacesOther = [&](const Condition& mine) {
    return std::ranges::any_of(other.any, [&](const Condition& theirs) {
      const bool isLonger = pathOf(mine).size() > pathOf(theirs).size();
      return includesRequests(theirs, mine) && (hasGuards || (isLonger && hasDefaultPriority(own)));
    });
  };
  if (!haveOneBackend(own, other, routes) || std::ranges::none_of(own.any, replacesOther))
    return {};
  const bool hasPassword = std::ranges::any_of(guardsDefinedFor(own, routes), isPassword);
  std::vector<std::string> names = other.middlewares;
  std::erase_if(names, [&](const std::string& name) {
    const labels::Middleware* defined = definitionOf(name, routes);
    if (!defined || !defined->chained.empty()) return false;
    // A client cannot send two passwords.
    if (std::ranges::any_of(defined->steps, isPassword)) return hasPassword;
    return std::ranges::none_of(defined->steps, guardsAccess) &&
           std::ranges::count(defined->steps, Step::Kind::refuse, &Step::kind) == 0;
  });
  return names;
}

void addMissing(const std::vector<std::string>& names, std::vector<std::string>& to) {
  for (const std::string& each : names) {
    if (std::ranges::count(to, each) == 0) to.push_back(each);
  }
}

// Returns the guards of `own` that `other` can take beside its own password.
labels::Middleware guardsFor(const Router& other, const Router& own, const labels::Routes& routes) {
  labels::Middleware guards{guardsPrefixOf(own) + "guards", guardsDefinedFor(own, routes)};
  if (std::ranges::any_of(guardsDefinedFor(other, routes), isPassword) &&
      std::erase_if(guards.steps, isPassword) > 0)
    guards.name = guardsPrefixOf(own) + "no-password";
  return guards;
}

// Adds the guards of router number `ownIndex` to router number `otherIndex`, or to a new router for
// the part of its requests that both ask for.
void guardRouter(size_t ownIndex, size_t otherIndex, const labels::Routes& labeled,
                 labels::Routes& routes) {
  const Router& own = labeled.routers[ownIndex];
  Router other = routes.routers[otherIndex];
  std::vector<Condition> shared = sharedConditions(own, other);
  if (shared.empty()) return;
  const bool isWhole =
      shared == other.any || routes.routers.size() >= labeled.routers.size() + maxParts;
  const std::vector<Step>& steps = definitionOf(own.name, labeled)->steps;
  // A password for a part, such as /admin, replaces that of the whole site.
  if (!isWhole && std::ranges::any_of(steps, isPassword)) {
    std::erase_if(other.middlewares, [&labeled](const std::string& name) {
      const labels::Middleware* defined = definitionOf(name, labeled);
      return defined && !defined->steps.empty() && std::ranges::all_of(defined->steps, isPassword);
    });
  }
  const labels::Middleware guards = guardsFor(other, own, routes);
  if (guards.steps.empty()) return;
  if (!definitionOf(guards.name, routes)) routes.middlewares.push_back(guards);
  // The guards follow a redirection to HTTPS, so that no password is sent in clear text.
  other.middlewares.push_back(guards.name);
  if (isWhole) {
    routes.routers[otherIndex] = std::move(other);
    return;
  }
  const bool onlyGuards =
      haveOneBackend(own, other, labeled) && std::ranges::all_of(steps, guardsAccess);
  if (int64_t& priority = routes.routers[ownIndex].priority;
      !onlyGuards && isForLongerPath(own, other))
    priority = std::max(priority, other.priority + 2);
  other.name += "+" + own.name;
  other.any = std::move(shared);
  other.priority++;
  routes.routers.push_back(std::move(other));
}

}  // namespace

bool carriesGuardsOf(const Route& route, const Router& own) {
  const auto isExtension = [name = guardsPrefixOf(own) + "guards"](const std::string& each) {
    return each.starts_with(name);
  };
  return std::ranges::any_of(route.router.middlewares, isExtension) &&
         std::ranges::count_if(route.steps, isPassword) <= 1;
}

void extendOwnGuards(labels::Routes& routes) {
  if (std::ranges::all_of(routes.routers, &Router::hasOwnLabels)) return;
  const labels::Routes labeled = routes;
  for (size_t i = 0; i < labeled.routers.size(); i++) {
    const Router& own = labeled.routers[i];
    if (!own.hasOwnLabels) continue;
    // This includes the parts that were added for other routes, which need these guards too.
    for (size_t k = 0, count = routes.routers.size(); k < count; k++) {
      const Router& other = routes.routers[k];
      if (other.hasOwnLabels || other.isTcp || other.isUdp || hasPortsOfItsOwn(own, other))
        continue;
      if (k < labeled.routers.size())
        addMissing(inheritedGuards(own, labeled.routers[k], labeled),
                   routes.routers[i].middlewares);
      if (!guardsDefinedFor(own, labeled).empty()) guardRouter(i, k, labeled, routes);
    }
  }
}

}  // namespace ingress
