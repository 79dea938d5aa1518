#include "labels/traefik_namesakes.h"

#include <algorithm>

#include "labels/problem.h"
#include "labels/text.h"

namespace labels {

bool isTraefikRouter(const Router& router, const std::string& name) {
  return !router.hasOwnLabels && (router.name == name || router.name == "tcp/" + name);
}

void guardTraefikRouter(const std::string& name, const std::map<std::string, Asked>& byName,
                        const std::string& label, Routes& routes) {
  const Middleware guards{name + std::string(guardsSuffix), byName.at(name).middleware.steps};
  const bool onlyAllows = std::ranges::all_of(
      guards.steps, [](const Step& each) { return each.kind == Step::Kind::allowFrom; });
  for (Router& router : routes.routers) {
    const auto own = byName.find(router.name);
    const bool hasOwnGuards =
        own != byName.end() && own->second.hasGuard() && own->second.fitsTraefikRouter();
    const auto isTwin = [&](const Router& named) {
      return isTraefikRouter(named, name) && !named.isTcp && !router.hasOwnLabels &&
             std::ranges::find_first_of(router.any, named.any) != router.any.end();
    };
    if (!isTraefikRouter(router, name) &&
        (hasOwnGuards || std::ranges::none_of(routes.routers, isTwin)))
      continue;
    if (router.isTcp && !onlyAllows) {
      routes.refusals.push_back(
          Problem{label, 0, "a TCP router takes only allow and the timeouts", ""}.message());
      continue;
    }
    router.middlewares.push_back(guards.name);
  }
  routes.middlewares.push_back(guards);
}

bool hasRouterLabels(const std::string& name, const Labels& labels) {
  return std::ranges::any_of(labels, [part = ".routers." + lowered(name) + "."](const auto& each) {
    const std::string key = lowered(each.first);
    return key.starts_with("traefik.") && key.contains(part);
  });
}

void limitTraefikRouter(const std::string& name, const std::string& label,
                        const RoutedService& limits, Routes& routes) {
  bool isApplied = false;
  for (const Router& router : routes.routers) {
    if (router.name != name && router.name != "tcp/" + name) continue;
    for (RoutedService& service : routes.services) {
      if (service.name != router.service) continue;
      service.responseTimeout = limits.responseTimeout;
      service.idleTimeout = limits.idleTimeout;
      isApplied = true;
    }
  }
  if (!isApplied)
    throw Problem{label, 0,
                  "no route is named " + shown(name) +
                      "; use the name of a route, or of a Traefik router whose service these "
                      "labels define",
                  ""};
}

}  // namespace labels
