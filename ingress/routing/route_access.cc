#include "ingress/routing/route_access.h"

#include <algorithm>

#include "allowlist/inspections.h"
#include "overlay/model/network.h"

namespace ingress {
namespace {

constexpr const char* protectionRemedy =
    "; an admin can give it the label io.drover.protected=true";

std::vector<std::string> groupsOfContainer(const catalog::ContainerFacts& facts) {
  return allowlist::groupsOf({facts.labels.begin(), facts.labels.end()});
}

bool belongTogether(const catalog::ContainerFacts& one, const catalog::ContainerFacts& other) {
  const std::string* own = catalog::findLabel(one.labels, overlay::serviceLabel);
  const std::string* others = catalog::findLabel(other.labels, overlay::serviceLabel);
  if (own && others && !own->empty() && *own == *others) return true;
  const std::vector<std::string> groups = groupsOfContainer(one);
  return std::ranges::find_first_of(groups, groupsOfContainer(other)) != groups.end();
}

}  // namespace

bool mayRouteTo(const Served& from, const Served& to) {
  return !to.isProtected || from.isPrivileged || &from == &to ||
         (from.facts && to.facts && belongTogether(*from.facts, *to.facts));
}

std::string whyNoRouteTo(const Served& from, const Served& to) {
  return "container " + to.name + " is protected, so the labels of " + from.workload +
         " cannot send requests to it" + "; an admin can give " + from.workload +
         " the label io.drover.protected=true";
}

std::string removeForbidden(const labels::Router& router, const Served& routerDefiner,
                            const labels::RoutedService& service, const Served& serviceDefiner,
                            std::vector<Member>& backends) {
  const auto isSameService = [&service](const labels::ServiceOptions& each) {
    return each == static_cast<const labels::ServiceOptions&>(service);
  };
  std::string why;
  std::erase_if(backends, [&](const Member& each) {
    const labels::Routes& asked = each.definer->routes;
    if (!mayRouteTo(routerDefiner, *each.container) &&
        std::ranges::count(asked.routers, router) == 0) {
      why = whyNoRouteTo(routerDefiner, *each.container);
    } else if (!mayRouteTo(serviceDefiner, *each.container) &&
               std::ranges::none_of(asked.services, isSameService)) {
      why = whyNoRouteTo(serviceDefiner, *each.container);
    } else {
      return false;
    }
    return true;
  });
  return why;
}

std::string removeIntruders(std::vector<Member>& members) {
  const auto first =
      std::ranges::find_if(members, [](const Member& each) { return each.definer->isProtected; });
  if (first == members.end()) return {};
  const Served& owner = *first->definer;
  std::string why;
  std::erase_if(members, [&](const Member& each) {
    if (each.definer->isProtected || mayRouteTo(*each.definer, owner)) return false;
    why = "container " + each.definer->name + " cannot share the requests of the protected " +
          "container " + owner.name + protectionRemedy;
    return true;
  });
  return why;
}

}  // namespace ingress
