// Environments, with their exceptions and limits.

#include <algorithm>

#include "access/allowlist/exceptions.h"
#include "access/auth/model/garbage.h"
#include "access/auth/routes.h"
#include "base/rfc3339.h"
#include "base/wall_clock.h"
#include "labels/text.h"

namespace auth {
namespace {

constexpr size_t maxEnvironments = 200, maxExceptions = 500;

// The objects that keep an environment from being removed.
constexpr std::pair<std::string_view, std::string_view> ownedKinds[] = {
    {"stack/", "stacks"},   {"service/", "services"}, {"secret/", "secrets"},
    {"config/", "configs"}, {"pool/", "pools"},       {"zone/", "zones"}};

void applyRules(const api::EnvironmentRules& rules, Environment& environment) {
  std::vector<std::string>& exceptions = environment.exceptions;
  for (const std::string& each : rules.allow) {
    if (std::string why = allowlist::whyNoException(each); !why.empty())
      throw base::ApiError(400, why);
    if (!std::ranges::contains(exceptions, each)) exceptions.push_back(each);
  }
  if (exceptions.size() > maxExceptions)
    throw base::ApiError(
        400, "an environment can have " + std::to_string(maxExceptions) + " exceptions at most");
  for (const auto& given : rules.limits) {
    const auto* known = std::ranges::find_if(
        limitNames, [&given](const auto& limit) { return given.first == limit.first; });
    if (known == std::end(limitNames))
      throw base::ApiError(400, "unknown limit " + labels::shown(given.first) +
                                    "; use containers, networks, services, objects or data");
    environment.limits.*known->second = given.second;
  }
  environment.requiresMajority = rules.requiresMajority.value_or(environment.requiresMajority);
}

void applyUpdate(const api::EnvironmentUpdate& update, Environment& environment) {
  for (const std::string& each : update.disallow) {
    if (std::erase(environment.exceptions, each) == 0)
      throw base::ApiError(400, "the environment does not have the exception " +
                                    labels::shown(each) + "; see \"docker drover env inspect\"");
  }
  applyRules(update, environment);
  if (update.forgetsMembers) environment.hadMembers = false;
}

void auditExceptions(const catalog::ApiRequest& request, const char* key, const api::Texts& all) {
  if (!all.empty()) request.extras.audited[key] = base::joined(all, " ");
}

std::vector<std::string> nodeNames(const Site& site, const Environment& environment) {
  std::vector<std::string> names;
  for (const cluster::Node& node : site.context.view.nodesOf(environment.name))
    names.push_back(node.name);
  std::ranges::sort(names);
  return names;
}

api::Environment shownEnvironment(const Site& site, const Environment& environment) {
  api::Environment shown;
  shown.id = environment.id;
  shown.name = environment.name;
  shown.version = versionOf(site, environmentKind.key(environment.id));
  shown.allow = environment.exceptions;
  for (const auto& [name, member] : limitNames) shown.limits[name] = environment.limits.*member;
  shown.requiresMajority = environment.requiresMajority;
  shown.hadMembers = environment.hadMembers;
  shown.nodes = nodeNames(site, environment);
  shown.createdAt = environment.created > 0 ? base::timeText(environment.created)
                                            : site.context.agent.config().createdAt;
  return shown;
}

bool isShownTo(const Site& site, const catalog::Principal& caller, const std::string& environment) {
  if (caller.isAdmin() || environment == caller.environment) return caller.role != Role::none;
  const User* user = site.directory().user(caller.user);
  return user && site.directory().roleOf(*user, environment) != Role::none;
}

std::vector<api::Environment> listEnvironments(const Site& site, const catalog::Principal& caller) {
  std::vector<api::Environment> all;
  for (const auto& [id, environment] : site.directory().environments()) {
    if (!site.directory().isRevoked(id) && isShownTo(site, caller, id))
      all.push_back(shownEnvironment(site, environment));
  }
  return all;
}

const Environment& environmentOf(const Site& site, const catalog::ApiRequest& request) {
  const Environment* environment = site.directory().environment(request.object);
  if (!environment || !isShownTo(site, request.principal, environment->id))
    throw base::ApiError(404, "No such environment: " + request.object.substr(0, 64));
  return *environment;
}

base::Task<> storeEnvironment(Site& site, const Environment& environment) {
  const auto& all = site.directory().environments();
  if (std::ranges::any_of(all, [&](const auto& each) {
        return each.second.name == environment.name || each.first == environment.name;
      }))
    throw base::ApiError(409, "the environment " + environment.name + " already exists");
  if (all.size() >= maxEnvironments)
    throw base::ApiError(400, "the cluster has reached its limit of " +
                                  std::to_string(maxEnvironments) + " environments");
  co_await site.store.create(environmentKind, environment.id, environment, catalog::Wait::allNodes,
                             environment.name);
}

base::Task<api::Environment> createEnvironment(Site& site, const catalog::ApiRequest& request,
                                               const api::NewEnvironment& body) {
  Environment environment{catalog::randomId(), body.name};
  if (!isName(environment.name)) throw base::ApiError(400, std::string(nameRule));
  environment.created = base::unixTime();
  applyRules(body, environment);
  request.extras.audited["Name"] = environment.name;
  auditExceptions(request, "Allow", body.allow);
  std::string action = "create environment " + environment.name;
  std::function<base::Task<>()> work = [&] { return storeEnvironment(site, environment); };
  co_await site.addRights(std::move(action), std::move(work));
  co_return shownEnvironment(site, environment);
}

base::Task<api::Environment> updateEnvironment(Site& site, const catalog::ApiRequest& request,
                                               const api::EnvironmentUpdate& body) {
  const Environment current = environmentOf(site, request);
  if (body.forgetsMembers) {
    if (hasMemberBinding(site.directory(), current.id))
      throw base::ApiError(
          409,
          "environment " + current.name +
              " still has a member or an owner; remove them, and try again after a few seconds");
    request.extras.audited["ForgetMembers"] = "true";
  }
  request.extras.audited["Environment"] = current.name;
  auditExceptions(request, "Allow", body.allow);
  auditExceptions(request, "Disallow", body.disallow);
  auto change = [&](std::optional<Environment>& stored) {
    checkVersion(site, request, environmentKind.key(current.id));
    if (!stored && current.id != cluster::defaultEnvironment)
      throw base::ApiError(404, "No such environment: " + current.name);
    if (!stored) stored = current;
    applyUpdate(body, *stored);
    return true;
  };
  std::string action = "update environment " + current.name;
  std::function<base::Task<>()> work = [&] {
    return site.store.update(environmentKind, current.id, change, catalog::Wait::allNodes,
                             current.name);
  };
  co_await site.addRights(std::move(action), std::move(work));
  co_return shownEnvironment(site, environmentOf(site, request));
}

void refuseUnlessEmpty(const Site& site, const Environment& environment) {
  std::string left;
  for (const std::string& node : nodeNames(site, environment))
    left.append(left.empty() ? "node " : ", node ").append(node);
  for (const auto& [prefix, plural] : ownedKinds) {
    size_t count = 0;
    site.context.agent.eachObject(objectPrefix(environment.id).append(prefix),
                                  [&count](const auto&, const auto&) { count++; });
    if (count > 0)
      left.append(left.empty() ? "" : ", ")
          .append(plural)
          .append(" (")
          .append(std::to_string(count))
          .append(")");
  }
  if (!left.empty())
    throw base::ApiError(409, "cannot remove the environment " + environment.name +
                                  ", which still has: " + left +
                                  "; remove its objects while it has a node, and then move its "
                                  "nodes to another environment");
}

// The revocation ends its role bindings and credentials, and has the collector erase its objects.
base::Task<> eraseEnvironment(Site& site, const catalog::ApiRequest& request,
                              const Environment& environment, api::Revocation& response) {
  refuseUnlessEmpty(site, environment);
  response = co_await revokeFor(site, request, environment.id, 0);
  co_await site.store.erase(environmentKind, environment.id, catalog::Wait::allNodes,
                            environment.name);
}

base::Task<api::Revocation> removeEnvironment(Site& site, const catalog::ApiRequest& request) {
  const Environment environment = environmentOf(site, request);
  if (environment.id == cluster::defaultEnvironment)
    throw base::ApiError(400, "the environment default cannot be removed");
  api::Revocation response;
  std::string action = "remove environment " + environment.name;
  std::function<base::Task<>()> work = [&] {
    return eraseEnvironment(site, request, environment, response);
  };
  co_await site.addRights(std::move(action), std::move(work));
  co_return response;
}

}  // namespace

void addEnvironmentRoutes(Site& site) {
  catalog::ApiRoutes& routes = site.context.routes;
  routes.addClusterWide(
      {"GET", "/drover/access/environments", "environment.read", catalog::Target::none,
       "Lists the environments in which the caller has a role."},
      [&site](const auto& request) { return listEnvironments(site, request.principal); });
  routes.addClusterWide({"GET", "/drover/access/environments/{id}", "environment.read",
                         catalog::Target::none, "Shows an environment."},
                        [&site](const auto& request) {
                          return shownEnvironment(site, environmentOf(site, request));
                        });
  routes.addClusterWide<api::NewEnvironment>(
      {"POST", "/drover/access/environments", "environment.create", catalog::Target::none,
       "Creates an environment.", 0, 201},
      [&site](const auto& request, const auto& body) {
        return createEnvironment(site, request, body);
      });
  routes.addClusterWide<api::EnvironmentUpdate>(
      {"POST", "/drover/access/environments/{id}/update?version:integer", "environment.update",
       catalog::Target::none, "Changes an environment."},
      [&site](const auto& request, const auto& body) {
        return updateEnvironment(site, request, body);
      });
  routes.addClusterWide(
      {"DELETE", "/drover/access/environments/{id}", "environment.remove", catalog::Target::none,
       "Removes an empty environment, with its role bindings and service accounts."},
      [&site](const auto& request) { return removeEnvironment(site, request); });
}

}  // namespace auth
