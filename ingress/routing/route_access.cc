#include "ingress/routing/route_access.h"

#include <algorithm>
#include <map>
#include <utility>

#include "allowlist/inspections.h"
#include "overlay/model/network.h"

namespace ingress {
namespace {

constexpr const char* memberSuffix = "@member";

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
};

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
    for (const auto& entry : all) {
      const Served& served = entry.second;
      if (!served.isMembers) continue;
      const auto isReachable = [&served](const Served* each) { return mayRouteTo(served, *each); };
      for (const Definition& each : served.routes.*kind) {
        const auto claim = claims.find(plainName(each.name));
        if (claim != claims.end() && !std::ranges::all_of(claim->second, isReachable))
          definers_[each.name].push_back(&served);
      }
    }
  }

  bool empty() const { return definers_.empty(); }

  // A name that the user's own project does not define keeps meaning the admin's definition.
  void rename(const Served& user, std::string& name) const {
    const auto found = definers_.find(name);
    const auto isOwn = [&user](const Served* each) { return belongTogether(user, *each); };
    if (found != definers_.end() && std::ranges::any_of(found->second, isOwn)) name += memberSuffix;
  }

 private:
  NameClaims::ByName definers_;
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
         from.workload + "; only an admin can route requests to it";
}

void separateMemberNames(AllServed& all) {
  const NameClaims claims = claimsOf(all);
  const TakenNames routers(all, claims.routers, &labels::Routes::routers),
      services(all, claims.services, &labels::Routes::services),
      middlewares(all, claims.middlewares, &labels::Routes::middlewares);
  if (routers.empty() && services.empty() && middlewares.empty()) return;
  for (auto& [id, served] : all) {
    if (!served.isMembers) continue;
    if (!served.labeled) served.labeled = served.routes;
    for (labels::Router& router : served.routes.routers) {
      routers.rename(served, router.name);
      services.rename(served, router.service);
      for (std::string& each : router.middlewares) middlewares.rename(served, each);
    }
    for (labels::RoutedService& service : served.routes.services) {
      services.rename(served, service.name);
      for (auto& [name, weight] : service.weighted) services.rename(served, name);
    }
    for (labels::Middleware& middleware : served.routes.middlewares) {
      middlewares.rename(served, middleware.name);
      for (std::string& each : middleware.chained) middlewares.rename(served, each);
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
