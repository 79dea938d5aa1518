#include "labels/route_bypass.h"

#include <algorithm>
#include <cctype>

#include "base/spelling.h"

namespace labels {
namespace {

// A middleware that another container defines may be a guard.
bool mayHaveGuards(const Router& router, const Routes& routes) {
  return std::ranges::any_of(router.middlewares, [&](const std::string& name) {
    const auto found = std::ranges::find(routes.middlewares, name, &Middleware::name);
    return found == routes.middlewares.end() || !found->chained.empty() ||
           std::ranges::any_of(found->steps, guardsAccess);
  });
}

bool namesHosts(const Router& router) {
  return std::ranges::any_of(router.any, [](const Condition& each) {
    return std::ranges::contains(each, Matcher::Kind::host, &Matcher::kind);
  });
}

// Such a route, as for metrics, is not reached at a site's address.
bool hasPortsOfItsOwn(const Router& router, const Router& other) {
  return !router.entries.empty() &&
         std::ranges::all_of(router.entries, [&other](const std::string& each) {
           const std::string port = each.substr(0, each.find('/'));
           return std::isdigit(static_cast<unsigned char>(port[0])) && port != "80" &&
                  port != "443" && !std::ranges::contains(other.entries, each);
         });
}

// The name of a route in our labels follows that of its project.
bool hasSimilarName(const Router& one, const Router& other) {
  const auto nameOf = [](const Router& each) { return each.name.substr(each.name.rfind('/') + 1); };
  return !base::nearest(nameOf(one), {nameOf(other)}).empty();
}

bool mayShareBackend(const Router& one, const Router& other, const Routes& routes) {
  const auto mine = std::ranges::find(routes.services, one.service, &RoutedService::name);
  const auto theirs = std::ranges::find(routes.services, other.service, &RoutedService::name);
  return mine != routes.services.end() && theirs != routes.services.end() && mine->isOwn() &&
         theirs->isOwn() && (mine->port == theirs->port || mine->port == 0 || theirs->port == 0);
}

}  // namespace

std::vector<std::string> describeBypasses(const Routes& routes) {
  std::vector<std::string> bypasses;
  for (const Router& own : routes.routers) {
    // The rule of our labels lists their host and path.
    const bool hasOnlyPath = own.rule.starts_with("path=");
    if (!own.hasOwnLabels || (!own.rule.empty() && !hasOnlyPath)) continue;
    for (const Router& other : routes.routers) {
      if (hasPortsOfItsOwn(own, other)) continue;
      // A route for a path or a port may be an exception, unless the names suggest a typo.
      const bool mayBeMeant =
          namesHosts(other) || (own.entries.empty() && hasSimilarName(own, other));
      const bool missesItsSite = !hasOnlyPath && mayHaveGuards(own, routes) && other.hasOwnLabels &&
                                 mayBeMeant && !mayHaveGuards(other, routes);
      if (missesItsSite && mayShareBackend(own, other, routes))
        bypasses.push_back(
            "route " + own.service + " has no host, so its access control would not protect " +
            "route " + other.service +
            "; correct the name in its io.drover.lb labels, or give it a host or a rule");
      // Among our labels, a route for a path is the way to exempt that path.
      const bool isRival = other.hasOwnLabels && other.rule.empty() &&
                           other.service != own.service && !hasPortsOfItsOwn(other, own) &&
                           !mayHaveGuards(own, routes);
      if ((hasOnlyPath && other.hasOwnLabels) || (!namesHosts(other) && !isRival) ||
          !mayHaveGuards(other, routes) || !mayShareBackend(own, other, routes))
        continue;
      bypasses.push_back(
          "route " + own.service + " has no host, so it would serve all hosts without the " +
          "access control of route " + other.name +
          "; correct the name in its io.drover.lb labels, or give it a host or a rule");
    }
  }
  return bypasses;
}

}  // namespace labels
