#include "ingress/routing/protected_routes.h"

#include <algorithm>
#include <set>
#include <string>

#include "ingress/routing/route_access.h"
#include "overlay/model/network.h"

namespace ingress {
namespace {

// Includes the elements of chains.
std::set<std::string> middlewaresOf(const labels::Router& router,
                                    const Definitions<labels::Middleware>& middlewares) {
  std::set<std::string> names;
  for (std::vector<std::string> waiting = router.middlewares; !waiting.empty();) {
    const labels::Middleware* next = middlewares.find(waiting.back());
    waiting.pop_back();
    if (next && names.insert(next->name).second)
      waiting.insert(waiting.end(), next->chained.begin(), next->chained.end());
  }
  return names;
}

bool takesEveryConnection(const labels::Router& router) {
  return router.isUdp || (router.isTcp && std::ranges::any_of(router.any, [](const auto& each) {
                            const std::string host = exactHost(each);
                            return host.empty() || host == "*";
                          }));
}

}  // namespace

void checkProtectedRoute(const Served& definer, const std::vector<Member>& backends,
                         const Services& services,
                         const Definitions<labels::Middleware>& middlewares, Route& route,
                         BalancePlan& plan) {
  std::vector<const Served*> ends;
  if (definer.isProtected) ends.push_back(&definer);
  for (const Member& each : backends) {
    if (each.container->isProtected) ends.push_back(each.container);
  }
  route.isProtected = !ends.empty();
  if (!route.isProtected) return;
  const auto isOutside = [&ends](const Served& each) {
    return std::ranges::any_of(ends,
                               [&](const Served* end) { return !belongTogether(each, *end); });
  };
  std::vector<const Served*> authors{&definer};
  if (services.find(route.router.service))
    authors.push_back(&services.definer(route.router.service));
  for (const std::string& name : middlewaresOf(route.router, middlewares)) {
    const Served& author = middlewares.definer(name);
    authors.push_back(&author);
    if (author.isMembers && isOutside(author)) {
      route.problem = whyNoMemberMiddleware(name);
    } else if (!author.isProtected && isOutside(author) && &author != &definer) {
      plan.warnings.push_back("members can remove middleware " + name +
                              " of the protected router " + route.router.name + "; give " +
                              author.workload + " the label io.drover.protected=true");
    }
  }
  for (const Served* each : authors) {
    const std::string* service =
        each->facts ? catalog::findLabel(each->facts->labels, overlay::serviceLabel) : nullptr;
    if (service && !each->isMembers && isOutside(*each))
      plan.trustedServices.try_emplace(*service, route.router.name);
  }
}

void reserveProtectedEntries(const Definitions<labels::Router>& routers,
                             std::vector<Route>& routes) {
  std::set<uint16_t> reserved;
  for (const Route& route : routes) {
    if (!route.isProtected) continue;
    for (const Entry& each : route.entries) reserved.insert(each.port);
  }
  if (reserved.empty()) return;
  for (Route& route : routes) {
    if (route.isProtected || !takesEveryConnection(route.router) ||
        !routers.definer(route.router.name).isMembers)
      continue;
    const size_t removed = std::erase_if(
        route.entries, [&reserved](const Entry& each) { return reserved.contains(each.port); });
    if (removed == 0 || !route.entries.empty()) continue;
    route.problem = "a route on its entrypoint is protected; use another port";
    route.hasMistake = true;
  }
}

}  // namespace ingress
