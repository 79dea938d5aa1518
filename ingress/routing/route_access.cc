#include "ingress/routing/route_access.h"

#include <algorithm>
#include <map>
#include <set>
#include <type_traits>
#include <utility>

#include "access/allowlist/inspections.h"
#include "overlay/model/network.h"

namespace ingress {
namespace {

std::vector<std::string> groupsOfContainer(const catalog::ContainerFacts& facts) {
  return allowlist::groupsOf({facts.labels.begin(), facts.labels.end()});
}

// Names may get a suffix later, which a member could anticipate.
std::string plainName(const std::string& name) {
  return name.substr(0, name.find('@'));
}

// The protected containers that depend on each name.
struct NameClaims {
  using ByName = std::map<std::string, std::vector<const Served*>>;
  ByName routers, services, middlewares;
  std::set<const Served*> entrances;  // admins' containers whose routes lead to protected ones
};

// Returns a protected backend of the container's service of that name, or nullptr.
const Served* protectedBackend(const Served& definer, const std::string& name, const AllServed& all,
                               const NameClaims::ByName& services) {
  if (const auto claim = services.find(name); claim != services.end()) return claim->second.front();
  const auto own = std::ranges::find(definer.routes.services, name, &labels::RoutedService::name);
  if (own == definer.routes.services.end() || own->isOwn()) return nullptr;
  for (const auto& [part, weight] : own->weighted) {
    if (const auto claim = services.find(part); claim != services.end())
      return claim->second.front();
  }
  for (const auto& [id, each] : all) {
    if (each.isProtected && each.facts && !own->target.empty() &&
        own->target.means(each.facts->names, each.facts->labels))
      return &each;
  }
  return nullptr;
}

void claimForEntrances(const AllServed& all, NameClaims& claims) {
  for (const auto& [id, served] : all) {
    if (served.isMembers || served.isProtected) continue;
    for (const labels::Router& router : served.routes.routers) {
      const Served* backend = protectedBackend(served, router.service, all, claims.services);
      if (!backend) continue;
      claims.entrances.insert(&served);
      claims.routers[plainName(router.name)].push_back(backend);
      for (const std::string& name : router.middlewares)
        claims.middlewares[plainName(name)].push_back(backend);
    }
  }
}

bool isGuard(const labels::Middleware& middleware) {
  return !middleware.chained.empty() || std::ranges::any_of(middleware.steps, labels::guardsAccess);
}

NameClaims claimsOf(const AllServed& all) {
  NameClaims claims;
  for (const auto& [id, served] : all) {
    if (!served.isProtected) continue;
    for (const labels::Router& each : served.routes.routers) {
      claims.routers[plainName(each.name)].push_back(&served);
      for (const std::string& name : each.middlewares)
        claims.middlewares[plainName(name)].push_back(&served);
    }
    for (const labels::RoutedService& each : served.routes.services)
      claims.services[plainName(each.name)].push_back(&served);
    for (const labels::Middleware& each : served.routes.middlewares)
      claims.middlewares[plainName(each.name)].push_back(&served);
  }
  claimForEntrances(all, claims);
  for (size_t known = 0;
       std::exchange(known, claims.middlewares.size()) != claims.middlewares.size();) {
    for (const auto& [id, served] : all) {
      for (const labels::Middleware& chain : served.routes.middlewares) {
        const auto claim = claims.middlewares.find(plainName(chain.name));
        if (served.isMembers || claim == claims.middlewares.end()) continue;
        for (const std::string& name : chain.chained)
          claims.middlewares.try_emplace(plainName(name), claim->second);
      }
    }
  }
  return claims;
}

// The names of one kind that members define although they are claimed, with those members.
class TakenNames {
 public:
  template <class Definition>
  TakenNames(const AllServed& all, const NameClaims::ByName& claims,
             std::vector<Definition> labels::Routes::*kind) {
    std::map<std::string_view, std::vector<const Served*>> others;
    for (const auto& entry : all) {
      const Served& served = entry.second;
      const auto isReachable = [&served](const Served* each) { return mayRouteTo(served, *each); };
      for (const Definition& each : served.routes.*kind) {
        const auto claim = claims.find(plainName(each.name));
        if (claim == claims.end()) continue;
        if (std::ranges::all_of(claim->second, isReachable)) {
          others[each.name].push_back(&served);
          continue;
        }
        Taken& taken = taken_[each.name];
        taken.members.push_back(&served);
        if constexpr (std::is_same_v<Definition, labels::Middleware>)
          taken.isGuard = taken.isGuard || isGuard(each);
      }
    }
    for (auto& [name, taken] : taken_) taken.others = std::move(others[name]);
  }

  bool empty() const { return taken_.empty(); }

  void renameDefinition(const Served& definer, std::string& name) const {
    const auto found = taken_.find(name);
    if (found != taken_.end() && std::ranges::contains(found->second.members, &definer))
      name += memberSuffix;
  }

  // A name means the definition in the user's own project, or else the only one, or else the
  // admin's. That never silently replaces a member's guard.
  void renameReference(const Served& user, std::string& name) const {
    const auto found = taken_.find(name);
    if (found == taken_.end()) return;
    const Taken& taken = found->second;
    const auto isOwn = [&user](const Served* each) { return belongTogether(user, *each); };
    if (taken.others.empty() || (user.isMembers && std::ranges::any_of(taken.members, isOwn))) {
      name += memberSuffix;
    } else if (taken.isGuard && std::ranges::none_of(taken.others, isOwn)) {
      name += ambiguousSuffix;
    }
  }

 private:
  struct Taken {
    std::vector<const Served*> members, others;  // that define it
    bool isGuard = false;                        // in a member's definition
  };
  std::map<std::string, Taken> taken_;
};

}  // namespace

bool belongTogether(const Served& first, const Served& second) {
  if (&first == &second) return true;
  if (!first.facts || !second.facts) return false;
  const catalog::ContainerFacts &one = *first.facts, &other = *second.facts;
  const std::string* own = catalog::findLabel(one.labels, overlay::serviceLabel);
  const std::string* others = catalog::findLabel(other.labels, overlay::serviceLabel);
  if (own && others && !own->empty() && *own == *others) return true;
  const std::vector<std::string> groups = groupsOfContainer(one);
  return std::ranges::find_first_of(groups, groupsOfContainer(other)) != groups.end();
}

bool mayRouteTo(const Served& from, const Served& to) {
  return !from.isMembers || !to.isProtected || belongTogether(from, to);
}

std::string whyNoRouteTo(const Served& from, const Served& to) {
  return "container " + to.name + " is protected, and a member wrote the labels of " +
         from.workload + "; to route requests there, an admin must create " + from.workload +
         " again";
}

std::string whyNoMemberMiddleware(const std::string& name) {
  return "only a member defines middleware " + plainName(name) +
         ", and a route to a protected container needs an admin's definition";
}

void separateMemberNames(AllServed& all) {
  const NameClaims claims = claimsOf(all);
  const TakenNames routers(all, claims.routers, &labels::Routes::routers),
      services(all, claims.services, &labels::Routes::services),
      middlewares(all, claims.middlewares, &labels::Routes::middlewares);
  if (routers.empty() && services.empty() && middlewares.empty()) return;
  for (auto& [id, served] : all) {
    if (!served.isMembers && (served.isProtected || claims.entrances.contains(&served))) continue;
    if (!served.labeled) served.labeled = served.routes;
    for (labels::Router& router : served.routes.routers) {
      routers.renameDefinition(served, router.name);
      services.renameReference(served, router.service);
      for (std::string& each : router.middlewares) middlewares.renameReference(served, each);
    }
    for (labels::RoutedService& service : served.routes.services) {
      services.renameDefinition(served, service.name);
      for (auto& [name, weight] : service.weighted) services.renameReference(served, name);
    }
    for (labels::Middleware& middleware : served.routes.middlewares) {
      // A protected route may use an admin's chain.
      if (!served.isMembers && claims.middlewares.contains(plainName(middleware.name))) continue;
      middlewares.renameDefinition(served, middleware.name);
      for (std::string& each : middleware.chained) middlewares.renameReference(served, each);
    }
  }
}

std::string removeForbidden(const Served& routerDefiner, const Served& serviceDefiner,
                            std::vector<Member>& backends) {
  std::string why;
  std::erase_if(backends, [&](const Member& each) {
    const Served& definer =
        mayRouteTo(routerDefiner, *each.container) ? serviceDefiner : routerDefiner;
    if (mayRouteTo(definer, *each.container)) return false;
    why = whyNoRouteTo(definer, *each.container);
    return true;
  });
  return why;
}

}  // namespace ingress
