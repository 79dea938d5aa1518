#include "ingress/routing/forward_auth.h"

#include <algorithm>
#include <utility>

#include "ingress/routing/route_access.h"

namespace ingress {
namespace {

using labels::Router;
using labels::Step;

// Returns whether `by` reaches `asked` under this name on a network that they share.
bool isKnownAs(const Served& asked, const std::string& name, const Served& by) {
  if (!asked.facts || !by.facts) return false;
  const catalog::ContainerFacts &its = *asked.facts, &own = *by.facts;
  const std::string* service = catalog::findLabel(its.labels, "com.docker.swarm.service.name");
  bool isOwnName = std::find(its.names.begin(), its.names.end(), name) != its.names.end() ||
                   (service && *service == name);
  return std::any_of(its.endpoints.begin(), its.endpoints.end(), [&](const auto& there) {
    // On the default bridge there are no names.
    bool isShared = there.network != "bridge" &&
                    std::any_of(own.endpoints.begin(), own.endpoints.end(),
                                [&](const auto& here) { return here.network == there.network; });
    return isShared && (isOwnName || std::find(there.aliases.begin(), there.aliases.end(), name) !=
                                         there.aliases.end());
  });
}

}  // namespace

Route guardOf(const Step& step, const Served& definer, const AllServed& all,
              const std::vector<const Router*>& routers, const Definitions<Router>& definitions,
              const Services& services, const Members& members) {
  const std::string &host = step.words[1], &port = step.words[2];
  Route guard;
  guard.isGuard = true;
  guard.router.name = "forwardauth " + step.words.back();
  guard.id = idOf(guard.router.name);
  guard.service.name = host + ":" + port;
  guard.service.scheme = step.words[0];
  // No member can answer in the place of an admin's server.
  const auto isForeign = [&definer](const Served& each) {
    return each.isMembers && !definer.isMembers && !belongTogether(each, definer);
  };
  // A member can also give a network alias to any unprotected container.
  const bool hasProtectedServer = std::ranges::any_of(all, [&](const Container& each) {
    return each.second.isProtected && !each.second.isMembers &&
           isKnownAs(each.second, host, definer);
  });
  std::vector<Member> asked;
  for (const Container& each : all) {
    if (hasProtectedServer && !each.second.isProtected && !belongTogether(each.second, definer))
      continue;
    const Served& served = each.second;
    if (served.standing == Served::Standing::out || served.address.empty()) continue;
    auto reach = served.reach.find(static_cast<uint16_t>(std::stoul(port)));
    if (reach != served.reach.end() && isKnownAs(served, host, definer) && !isForeign(served))
      asked.push_back({&served,
                       {each.first, served.address, reach->second, 1,
                        served.standing == Served::Standing::stopping}});
  }
  // Names within a network have no dot, and are nobody else's to take.
  bool isPublic = host.find('.') != host.npos;
  for (const Router* listed : routers) {
    if (!asked.empty() || !isPublic) break;
    const Router& router = *listed;
    bool isIts =
        !router.isTcp && std::any_of(router.any.begin(), router.any.end(),
                                     [&](const auto& each) { return exactHost(each) == host; });
    const labels::RoutedService* service = services.find(router.service);
    if (!isIts || !service || isForeign(definitions.definer(router.name))) continue;
    asked = members.of(*service);
    guard.service.scheme = service->scheme;
  }
  if (asked.empty())
    guard.problem =
        "no container " + host + " is available on port " + port + " for forward authentication";
  guard.servers = chooseServers(std::move(asked), labels::Locality::any);
  return guard;
}

}  // namespace ingress
