#include "ingress/routing/middleware_names.h"

#include <algorithm>

namespace ingress {
namespace {

using Owners = std::map<std::string, std::vector<const Served*>>;  // by the middleware's name

std::string_view projectOf(const Served& served) {
  for (const char* label : {"com.docker.stack.namespace", "com.docker.compose.project"}) {
    const std::string* found =
        served.facts ? catalog::findLabel(served.facts->labels, label) : nullptr;
    if (found) return *found;
  }
  return {};
}

// A name without a dot means another container on each project's network.
bool namesOwnContainer(const labels::Middleware& middleware) {
  return std::ranges::any_of(middleware.steps, [](const labels::Step& each) {
    return each.kind == labels::Step::Kind::forwardAuth &&
           each.words[1].find('.') == std::string::npos;
  });
}

// The tasks of one service differ during its update, which is no conflict.
Owners conflictingMiddlewares(const std::vector<const AllServed::value_type*>& definers) {
  std::map<std::string_view, std::vector<std::pair<const labels::Middleware*, const Served*>>> all;
  for (const auto* definer : definers) {
    for (const labels::Middleware& each : definer->second.routes.middlewares)
      all[each.name].emplace_back(&each, &definer->second);
  }
  Owners conflicts;
  for (const auto& [name, definitions] : all) {
    bool hasOtherSteps = false, hasOtherWorkload = false;
    for (const auto& [middleware, owner] : definitions) {
      hasOtherSteps |= *middleware != *definitions.front().first ||
                       (namesOwnContainer(*middleware) &&
                        projectOf(*owner) != projectOf(*definitions.front().second));
      hasOtherWorkload |= owner->workload != definitions.front().second->workload;
    }
    if (!hasOtherSteps || !hasOtherWorkload) continue;
    for (const auto& each : definitions) conflicts[std::string(name)].push_back(each.second);
  }
  return conflicts;
}

const labels::Middleware* middlewareNamed(const labels::Routes& routes, const std::string& name) {
  const auto found = std::ranges::find(routes.middlewares, name, &labels::Middleware::name);
  return found == routes.middlewares.end() ? nullptr : &*found;
}

const labels::Routes& labeledRoutesOf(const Served& served) {
  return served.labeled ? *served.labeled : served.routes;
}

bool usesMiddleware(const Served& served, const std::string& name) {
  const labels::Routes& routes = labeledRoutesOf(served);
  return std::ranges::any_of(
             routes.routers,
             [&](auto& each) { return std::ranges::contains(each.middlewares, name); }) ||
         std::ranges::any_of(routes.middlewares,
                             [&](auto& each) { return std::ranges::contains(each.chained, name); });
}

bool areDifferentGuards(const labels::Middleware& one, const labels::Middleware& other) {
  return one != other && (std::ranges::any_of(one.steps, labels::guardsAccess) ||
                          std::ranges::any_of(other.steps, labels::guardsAccess));
}

bool shareNetwork(const Served& one, const Served& other) {
  if (!one.facts || !other.facts) return true;
  return std::ranges::any_of(one.facts->endpoints, [&other](const auto& here) {
    return std::ranges::any_of(other.facts->endpoints, [&here](const auto& there) {
      return here.network == there.network;
    });
  });
}

// Containers that have exited do not count. Equal definitions ask different servers if their
// projects have no network in common.
bool hasDifferentGuards(const std::vector<const Served*>& owners, const std::string& name) {
  const labels::Middleware* first = nullptr;
  const Served* firstOwner = nullptr;
  for (const Served* each : owners) {
    const labels::Middleware* own = middlewareNamed(labeledRoutesOf(*each), name);
    if (!own || each->state == "exited") continue;
    if (!first) {
      first = own;
      firstOwner = each;
    } else if (areDifferentGuards(*first, *own) ||
               (namesOwnContainer(*own) && projectOf(*each) != projectOf(*firstOwner) &&
                !shareNetwork(*each, *firstOwner))) {
      return true;
    }
  }
  return false;
}

const Served* ownerFor(const Served& user, const std::vector<const Served*>& owners) {
  auto found = std::ranges::find(owners, user.workload, &Served::workload);
  if (const std::string_view project = projectOf(user); found == owners.end() && !project.empty())
    found = std::ranges::find_if(owners, [&](auto* each) { return projectOf(*each) == project; });
  return found == owners.end() ? nullptr : *found;
}

}  // namespace

void separateMiddlewares(AllServed& all,
                         const std::vector<const AllServed::value_type*>& definers) {
  const Owners conflicts = conflictingMiddlewares(definers);
  if (conflicts.empty()) return;
  std::set<std::string> usedByOthers;
  for (const auto* definer : definers) {
    Served& served = all.at(definer->first);
    const auto resolve = [&](std::vector<std::string>& names) {
      for (std::string& name : names) {
        const auto owners = conflicts.find(name);
        if (owners == conflicts.end()) continue;
        if (const Served* owner = ownerFor(served, owners->second)) {
          if (!served.labeled) served.labeled = served.routes;
          name += "@" + owner->workload;
        } else {
          usedByOthers.insert(name);
        }
      }
    };
    for (labels::Router& each : served.routes.routers) resolve(each.middlewares);
    for (labels::Middleware& each : served.routes.middlewares) resolve(each.chained);
  }
  for (const auto& conflict : conflicts) {
    const std::string& name = conflict.first;
    const std::vector<const Served*>& owners = conflict.second;
    const bool isAmbiguous = hasDifferentGuards(owners, name);
    for (const auto* definer : definers) {
      if (!std::ranges::contains(owners, &definer->second)) continue;
      Served& served = all.at(definer->first);
      if (!served.labeled) served.labeled = served.routes;
      std::vector<labels::Middleware>& own = served.routes.middlewares;
      const auto found = std::ranges::find(own, name, &labels::Middleware::name);
      if (found == own.end()) continue;
      labels::Middleware plain = *found;
      found->name += "@" + served.workload;
      if (isAmbiguous)
        plain = {name,
                 {{labels::Step::Kind::refuse,
                   {"several applications define middleware " + name + " differently; rename one",
                    "mistake"}}}};
      if (usedByOthers.contains(name)) own.push_back(std::move(plain));
    }
  }
}

std::string whyGuardIsAmbiguous(const labels::Routes& routes, const AllServed& all,
                                const std::function<bool(const std::string& workload)>& isOwn,
                                const std::set<std::string>& ownServers) {
  if (routes.middlewares.empty()) return {};
  const std::vector<const AllServed::value_type*> definers = definingContainers(all);
  for (const labels::Middleware& own : routes.middlewares) {
    std::vector<const Served*> owners;
    const bool asksOwnServer = std::ranges::any_of(own.steps, [&](const labels::Step& each) {
      return each.kind == labels::Step::Kind::forwardAuth && ownServers.contains(each.words[1]);
    });
    bool differs = false;
    for (const auto* each : definers) {
      const labels::Middleware* other = middlewareNamed(labeledRoutesOf(each->second), own.name);
      if (!other || isOwn(each->second.workload)) continue;
      owners.push_back(&each->second);
      differs |=
          each->second.state != "exited" && (asksOwnServer || areDifferentGuards(own, *other));
    }
    for (const auto* each : definers) {
      const Served& user = each->second;
      if (differs && !isOwn(user.workload) && usesMiddleware(user, own.name) &&
          !ownerFor(user, owners))
        return user.workload + " uses middleware " + own.name + " of " + owners.front()->workload +
               (user.isProtected ? ", and is protected"
                                 : ", and would respond with 503 beside a second definition") +
               "; rename this one";
    }
  }
  return {};
}

}  // namespace ingress
