#include "ingress/routing/route_names.h"

#include <algorithm>
#include <utility>

#include "base/digest.h"
#include "ingress/routing/middleware_names.h"
#include "ingress/routing/preview_isolation.h"
#include "ingress/routing/route_access.h"

namespace ingress {
namespace {

struct RouteVariant {
  std::vector<labels::Condition> any;
  std::vector<std::string> entries;
  std::string suffix = {};

  bool matches(const labels::Router& router) const {
    return any == router.any && entries == router.entries;
  }
  std::string host() const { return any.empty() ? "" : exactHost(any.front()); }
};
using RouteVariants = std::map<std::string, std::vector<RouteVariant>>;  // by router
using DefiningContainers = std::vector<const AllServed::value_type*>;

std::string digestOf(const RouteVariant& variant) {
  constexpr size_t digits = 6;
  std::string text;
  for (const labels::Condition& condition : variant.any) {
    for (const labels::Matcher& each : condition) text.append(each.key + "=" + each.value + "\n");
  }
  for (const std::string& each : variant.entries) text.append(each + "\n");
  return base::sha256(text).substr(0, digits);
}

// The tasks of one service differ during its update, and those that have exited are its history.
RouteVariants conflictingRouters(const DefiningContainers& definers) {
  struct First {
    const labels::Router* router;
    const std::string* workload;
    bool hasOtherRule = false, hasOtherWorkload = false;
  };
  const auto eachRouter = [&definers](const auto& visit) {
    for (const auto* definer : definers) {
      const Served& served = definer->second;
      if (served.state == "exited" && served.external.empty()) continue;
      for (const labels::Router& each : served.routes.routers) visit(served, each);
    }
  };
  std::map<std::string_view, First> first;
  eachRouter([&](const Served& served, const labels::Router& router) {
    First& known = first.try_emplace(router.name, First{&router, &served.workload}).first->second;
    known.hasOtherRule |=
        known.router->any != router.any || known.router->entries != router.entries;
    known.hasOtherWorkload |= *known.workload != served.workload;
  });
  RouteVariants conflicts;
  eachRouter([&](const Served&, const labels::Router& router) {
    const First& known = first.at(router.name);
    if (!known.hasOtherRule || !known.hasOtherWorkload) return;
    std::vector<RouteVariant>& variants = conflicts[router.name];
    if (std::ranges::none_of(variants, [&](const auto& each) { return each.matches(router); }))
      variants.push_back({router.any, router.entries});
  });
  for (auto& [name, variants] : conflicts) {
    for (RouteVariant& each : variants) {
      const std::string host = each.host();
      const bool isClear =
          !host.empty() && std::ranges::count(variants, host, &RouteVariant::host) == 1;
      each.suffix = "@" + (isClear ? host : digestOf(each));
    }
  }
  return conflicts;
}

template <class Definition>
void renameDefinition(std::vector<Definition>& definitions, const std::string& name,
                      const std::string& suffix, std::map<std::string, std::string>& renamed) {
  const auto found = std::ranges::find(definitions, name, &Definition::name);
  if (found != definitions.end()) renamed[name] = found->name += suffix;
}

void renameRoutes(labels::Routes& routes, const RouteVariants& conflicts) {
  std::map<std::string, std::string> services, middlewares;  // the new names
  for (labels::Router& router : routes.routers) {
    const auto variants = conflicts.find(router.name);
    if (variants == conflicts.end()) continue;
    const auto own = std::ranges::find_if(variants->second,
                                          [&](const auto& each) { return each.matches(router); });
    if (own == variants->second.end()) continue;
    const std::string& suffix = own->suffix;
    renameDefinition(routes.services, router.service, suffix, services);
    renameDefinition(routes.middlewares, router.name, suffix, middlewares);
    router.name += suffix;
  }
  for (labels::Router& router : routes.routers) {
    if (services.contains(router.service)) router.service = services.at(router.service);
    for (std::string& each : router.middlewares) {
      if (middlewares.contains(each)) each = middlewares.at(each);
    }
  }
}

bool takesAllRequests(const labels::Router& router) {
  return router.entries.empty() &&
         std::ranges::all_of(router.any, [](const auto& each) { return each.empty(); });
}

// A container that only names a route joins that of another workload in its stack, if there is one.
// It gets that definition, so that its requests pass the route's password.
void joinNamedRoutes(AllServed& all, const DefiningContainers& definers) {
  std::map<std::pair<std::string_view, std::string>,
           std::pair<const Served*, const labels::Router*>>
      named;
  const auto isJoiner = [](const labels::Router& each) {
    return takesAllRequests(each) && each.middlewares.empty();
  };
  if (std::ranges::none_of(all, [&](const auto& each) {
        return std::ranges::any_of(each.second.routes.routers, isJoiner);
      }))
    return;
  for (const auto* definer : definers) {
    const Served& served = definer->second;
    for (const labels::Router& router : served.routes.routers) {
      if (!takesAllRequests(router))
        named.try_emplace({served.stack, router.name}, &served, &router);
    }
  }
  for (auto& [id, joiner] : all) {
    for (labels::Router& router : joiner.routes.routers) {
      const auto found = isJoiner(router) ? named.find({joiner.stack, router.name}) : named.end();
      if (found == named.end() || found->second.first->workload == joiner.workload) continue;
      if (!joiner.labeled) joiner.labeled = joiner.routes;
      router = *found->second.second;
      for (const labels::Middleware& each : found->second.first->routes.middlewares) {
        if (each.name == router.name) joiner.routes.middlewares.push_back(each);
      }
    }
  }
}

}  // namespace

void separateRouteNames(AllServed& all) {
  for (auto& [id, served] : all) {
    if (served.labeled) served.routes = *std::exchange(served.labeled, std::nullopt);
  }
  isolatePreviews(all);
  separateMemberNames(all);
  const DefiningContainers definers = definingContainers(all);
  joinNamedRoutes(all, definers);
  const RouteVariants conflicts = conflictingRouters(definers);
  const auto hasConflict = [&](const labels::Router& each) {
    return conflicts.contains(each.name);
  };
  for (auto& [id, served] : all) {
    if (std::ranges::none_of(served.routes.routers, hasConflict)) continue;
    if (!served.labeled) served.labeled = served.routes;
    renameRoutes(served.routes, conflicts);
    // What is left of the name belongs to containers that have exited.
    std::erase_if(served.routes.routers, hasConflict);
  }
  separateMiddlewares(all, definers);
}

}  // namespace ingress
