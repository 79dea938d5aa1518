#include "ingress/routing/route_rivals.h"

#include <algorithm>
#include <utility>

#include "ingress/routing/conditions.h"

namespace ingress {
namespace {

// The default is the length of the rule, or of the longest host and path of our labels.
bool hasDefaultPriority(const labels::Router& router) {
  size_t longest = 0;
  for (const labels::Condition& condition : router.any) {
    size_t length = 0;
    for (const labels::Matcher& each : condition) length += each.value.size();
    longest = std::max(longest, length);
  }
  return std::cmp_equal(router.priority, longest) ||
         std::cmp_equal(router.priority, router.rule.size());
}

bool competesWith(const labels::Router& one, const labels::Router& other) {
  return std::tie(one.entries, one.isTls, one.isTcp, one.isUdp) ==
             std::tie(other.entries, other.isTls, other.isTcp, other.isUdp) &&
         sharesRequests(one, other) &&
         (one.priority == other.priority || (hasDefaultPriority(one) && hasDefaultPriority(other)));
}

}  // namespace

std::string rivalOf(const labels::Routes& routes, const AllServed& all,
                    const std::function<bool(const std::string& workload)>& isOwn, bool isShared) {
  for (const auto* definer : definingContainers(all)) {
    const Served& served = definer->second;
    if (served.standing == Served::Standing::out || served.standing == Served::Standing::stopping ||
        isOwn(served.workload))
      continue;
    for (const labels::Router& other : (served.labeled ? *served.labeled : served.routes).routers) {
      for (const labels::Router& router : routes.routers) {
        if (!competesWith(router, other)) continue;
        const bool isOneRoute = router.name == other.name && router.any == other.any;
        if (isShared && isOneRoute)
          return "route " + other.name + " is that of " + served.workload +
                 " too, and both would share its requests";
        if (!isShared && !isOneRoute &&
            (router.name == other.name || router.service != other.service))
          return "route " + other.name + " of " + served.workload +
                 " already gets the requests of route " + router.name +
                 "; change the host, remove that route, or set a priority";
      }
    }
  }
  return {};
}

}  // namespace ingress
