#include "ingress/routing/route_rivals.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "ingress/routing/conditions.h"

namespace ingress {
namespace {

using labels::Condition;
using labels::Router;

// Among Traefik's rules, one for a whole host is asked before one for a path if it is longer.
bool outranks(const Router& wide, const Router& narrow) {
  if (std::tie(wide.priority, narrow.name) <= std::tie(narrow.priority, wide.name) ||
      hasPriorityOfOurLabels(narrow))
    return false;
  return std::ranges::any_of(wide.any, [&narrow](const Condition& mine) {
    const auto isCovered = [&mine](const Condition& each) { return coversRequests(mine, each); };
    return std::ranges::any_of(narrow.any, isCovered) && !exactHost(mine).empty();
  });
}

// A connection is routed by its server name before any of its requests is read.
bool takesServerName(const Router& tcp, const Router& http) {
  return std::ranges::any_of(http.any, [&tcp](const Condition& each) {
    const Condition name{{labels::Matcher::Kind::serverName, exactHost(each)}};
    return std::ranges::contains(tcp.any, name);
  });
}

bool competesWith(const Router& one, const Router& other) {
  if (one.isUdp != other.isUdp) return false;
  if (one.isTcp != other.isTcp)
    return one.isTcp ? takesServerName(one, other) : takesServerName(other, one);
  return (sharesRequests(one, other) || outranks(one, other) || outranks(other, one)) &&
         (one.priority == other.priority || (hasDefaultPriority(one) && hasDefaultPriority(other)));
}

// It does not matter which of two routes redirects. A middleware that is not known yet may do so.
bool meetAtEntry(const Route& one, const Route& other) {
  return std::ranges::any_of(one.entries, [&](const Entry& entry) {
    const auto mayRedirect = [&entry](const Route& each) {
      return redirectsToHttps(each, entry) ||
             (entry.kind == Entry::Kind::http && !each.problem.empty());
    };
    return std::ranges::contains(other.entries, entry.port, &Entry::port) &&
           !(mayRedirect(one) && mayRedirect(other));
  });
}

std::string describeRival(const Router& router, const Router& other, const std::string& workload,
                          bool isShared) {
  const bool isOneRoute = router.name == other.name && router.any == other.any;
  if (isShared != isOneRoute || (router.name != other.name && router.service == other.service))
    return {};
  if (isShared)
    return "route " + other.name + " is that of " + workload +
           " too, and both would share its requests";
  if (router.isTcp != other.isTcp)
    return "route " + router.name + " and route " + other.name + " of " + workload +
           " have one host, and only one of them would get its connections; give the TCP router "
           "another host or "
           "entry point";
  if (!sharesRequests(router, other))
    return "route " + router.name + " and route " + other.name + " of " + workload +
           " overlap, and the one for the whole host would get all requests; give the other one a "
           "higher priority";
  return "route " + other.name + " of " + workload + " already gets the requests of route " +
         router.name + "; change the host, remove that route, or set a priority";
}

// The conditions of the routes that are asked earlier.
class EarlierRoutes {
 public:
  void add(const Route& route, const Entry& entry) {
    for (const Condition& each : route.router.any)
      byKey_[{entry.port, exactHost(each), pathOf(each)}].emplace_back(&route, &each);
  }

  // Returns one of the routes that together get all of this one's requests, or nullptr.
  const Route* shadowing(const Route& route, const Entry& entry) const {
    const Route* found = nullptr;
    for (const Condition& each : route.router.any) {
      Key key{entry.port, exactHost(each), pathOf(each)};
      found = covering(key, route, each);
      if (!found && !std::get<std::string>(key).empty()) {
        std::get<std::string_view>(key) = {};
        found = covering(key, route, each);
      }
      if (!found || found->router.service == route.router.service ||
          (redirectsToHttps(*found, entry) && redirectsToHttps(route, entry)))
        return nullptr;
    }
    return found;
  }

 private:
  using Key = std::tuple<uint16_t, std::string, std::string_view>;  // port, host and path

  const Route* covering(const Key& key, const Route& route, const Condition& condition) const {
    const auto found = byKey_.find(key);
    if (found == byKey_.end()) return nullptr;
    for (const auto& [earlier, wide] : found->second) {
      if (earlier->router.isTcp == route.router.isTcp && coversRequests(*wide, condition))
        return earlier;
    }
    return nullptr;
  }

  std::map<Key, std::vector<std::pair<const Route*, const Condition*>>> byKey_;
};

// Returns a route of the other protocol that gets the connections for all of this one's hosts, or
// nullptr. `others` are the routes of that protocol.
const Route* takingServerNames(const Route& route, const Entry& entry,
                               const std::vector<const Route*>& others) {
  if (entry.kind != Entry::Kind::tls || (!route.router.isTcp && route.router.isTls)) return nullptr;
  const Route* found = nullptr;
  for (const Condition& condition : route.router.any) {
    Router part;
    part.any = {condition};
    const auto other = std::ranges::find_if(others, [&](const Route* each) {
      return each->router.isTls && std::ranges::contains(each->entries, entry) &&
             (route.router.isTcp ? takesServerName(part, each->router)
                                 : takesServerName(each->router, part));
    });
    if (other == others.end()) return nullptr;
    found = *other;
  }
  return found;
}

}  // namespace

std::string rivalOf(const labels::Routes& routes, const AllServed& all,
                    const std::vector<Entry>& entries, const IsOwnWorkload& isOwn, bool isShared) {
  for (const auto* definer : definingContainers(all)) {
    const Served& served = definer->second;
    if (served.standing == Served::Standing::out || served.standing == Served::Standing::stopping ||
        isOwn(served.workload))
      continue;
    const labels::Routes& others = served.labeled ? *served.labeled : served.routes;
    for (const Router& other : others.routers) {
      for (const Router& router : routes.routers) {
        if (!competesWith(router, other)) continue;
        std::string rival = describeRival(router, other, served.workload, isShared);
        if (!rival.empty() && meetAtEntry(resolveRouter(router, routes, all, entries),
                                          resolveRouter(other, others, all, entries)))
          return rival;
      }
    }
  }
  return {};
}

void markShadowedRoutes(BalancePlan& plan) {
  EarlierRoutes earlier;
  std::set<std::string> unreached;
  std::vector<const Route*> tcp, http;
  for (const Route& each : plan.routes) (each.router.isTcp ? tcp : http).push_back(&each);
  for (Route& route : plan.routes) {
    if (!route.partOf.empty()) continue;
    size_t shadowed = 0;
    for (const Entry& entry : route.entries) {
      const Route* other = earlier.shadowing(route, entry);
      earlier.add(route, entry);
      if (!other) other = takingServerNames(route, entry, route.router.isTcp ? http : tcp);
      if (!other) continue;
      const bool isOtherProtocol = other->router.isTcp != route.router.isTcp;
      const std::string reason =
          "router " + other->router.name +
          (isOtherProtocol ? " has the same host"
           : sharesRequests(route.router, other->router) || route.router.any == other->router.any
               ? " has the same rule"
               : " has a higher priority");
      plan.conflicts.push_back("router " + route.router.name +
                               " receives no requests on entrypoint " + entry.name + ": " + reason);
      if (++shadowed < route.entries.size()) continue;
      route.shadowedBy = reason;
      unreached.insert(route.router.name);
      route.isOverridden = (!isOtherProtocol && other->router.priority > route.router.priority &&
                            !hasDefaultPriority(other->router)) ||
                           route.guardedRouters.contains(other->router.name);
    }
  }
  std::erase_if(plan.routes, [&](const Route& each) {
    return !each.partOf.empty() && unreached.contains(each.partOf);
  });
}

}  // namespace ingress
