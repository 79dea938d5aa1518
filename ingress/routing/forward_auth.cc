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

// No member can answer in the place of an admin's server.
bool isForeign(const Served& server, const Served& definer) {
  return server.isMembers && !definer.isMembers && !belongTogether(server, definer);
}

// A member can rename an unprotected container and give it aliases, but cannot change this name.
bool hasServiceName(const Served& served, const std::string& name) {
  if (name.contains('.')) return false;  // an admin's route may serve that host
  if (served.workload != served.name)
    return served.workload == name || served.workload == served.stack + "_" + name;
  const std::string* service =
      catalog::findLabel(served.facts->labels, "com.docker.compose.service");
  return service && *service == name;
}

// Returns the containers that `definer` reaches under the host name and that may be asked.
// `refused` gets the name of one that is left out only because it is not protected.
std::vector<Member> serversNamed(const std::string& host, uint16_t port, const Served& definer,
                                 bool isProtected, const AllServed& all, std::string& refused) {
  const bool hasProtectedServer = std::ranges::any_of(all, [&](const Container& each) {
    return each.second.isProtected && !each.second.isMembers &&
           isKnownAs(each.second, host, definer);
  });
  std::vector<Member> servers;
  for (const auto& [id, served] : all) {
    const auto reach = served.reach.find(port);
    if (served.standing == Served::Standing::out || served.address.empty() ||
        reach == served.reach.end() || !isKnownAs(served, host, definer) ||
        isForeign(served, definer))
      continue;
    if (!served.isProtected && !belongTogether(served, definer)) {
      if (hasProtectedServer) continue;
      if (isProtected && !hasServiceName(served, host)) {
        refused = served.workload;
        continue;
      }
    }
    const bool isStopping = served.standing == Served::Standing::stopping;
    servers.push_back({&served, {id, served.address, reach->second, 1, isStopping}});
  }
  return servers;
}

}  // namespace

Route guardOf(const Step& step, const Served& definer, bool isProtected, const AllServed& all,
              const std::vector<const Router*>& routers, const Definitions<Router>& definitions,
              const Services& services, const Members& members) {
  const std::string &host = step.words[1], &port = step.words[2];
  Route guard;
  guard.isGuard = true;
  guard.router.name = "forwardauth " + step.words.back();
  guard.id = idOf(guard.router.name);
  guard.service.name = host + ":" + port;
  guard.service.scheme = step.words[0];
  std::string refused;
  std::vector<Member> asked = serversNamed(host, static_cast<uint16_t>(std::stoul(port)), definer,
                                           isProtected, all, refused);
  // Names within a network have no dot, and are nobody else's to take.
  bool isPublic = host.contains('.');
  for (const Router* listed : routers) {
    if (!asked.empty() || !isPublic) break;
    const Router& router = *listed;
    bool isIts =
        !router.isTcp && std::any_of(router.any.begin(), router.any.end(),
                                     [&](const auto& each) { return exactHost(each) == host; });
    const labels::RoutedService* service = services.find(router.service);
    if (!isIts || !service || isForeign(definitions.definer(router.name), definer)) continue;
    asked = members.of(*service);
    guard.service.scheme = service->scheme;
  }
  if (asked.empty())
    guard.problem =
        "no container " + host + " is available on port " + port + " for forward authentication";
  if (asked.empty() && !refused.empty())
    guard.problem =
        "the route is protected, and a member could have given " + refused + " the name " + host +
        "; to ask it for forward authentication, give it the label io.drover.protected=true";
  guard.servers = chooseServers(std::move(asked), labels::Locality::any);
  return guard;
}

}  // namespace ingress
