// Environments, with their exceptions and limits.

#include <algorithm>

#include "access/allowlist/exceptions.h"
#include "access/auth/model/garbage.h"
#include "access/auth/request_body.h"
#include "access/auth/routes.h"
#include "base/rfc3339.h"
#include "base/wall_clock.h"

namespace auth {
namespace {

constexpr size_t maxEnvironments = 200, maxExceptions = 500;

// The objects that keep an environment from being removed.
constexpr std::pair<std::string_view, std::string_view> ownedKinds[] = {
    {"stack/", "stacks"},   {"service/", "services"}, {"secret/", "secrets"},
    {"config/", "configs"}, {"pool/", "pools"},       {"zone/", "zones"}};

void applyLimits(const rapidjson::Value& given, catalog::Limits& limits) {
  if (given.IsNull()) return;
  if (!given.IsObject()) throw base::ApiError(400, "Limits must be an object");
  for (const auto& each : given.GetObject()) {
    const std::string_view name = base::asText(each.name);
    const auto* known =
        std::ranges::find_if(limitNames, [name](const auto& limit) { return name == limit.first; });
    if (known == std::end(limitNames))
      throw base::ApiError(400, "unknown limit " + auth::quoted(name) +
                                    "; use containers, networks, services, objects or data");
    if (!each.value.IsUint64())
      throw base::ApiError(400, "the limit " + auth::quoted(name) + " must be a whole number");
    limits.*known->second = each.value.GetUint64();
  }
}

void applyChanges(const RequestBody& body, Environment& environment) {
  std::vector<std::string>& exceptions = environment.exceptions;
  for (const std::string& each : body.texts("Disallow")) {
    if (std::erase(exceptions, each) == 0)
      throw base::ApiError(400, "the environment does not have the exception " +
                                    auth::quoted(each) + "; see \"docker drover env inspect\"");
  }
  for (std::string& each : body.texts("Allow")) {
    if (std::string why = allowlist::whyNoException(each); !why.empty())
      throw base::ApiError(400, why);
    if (std::ranges::count(exceptions, each) == 0) exceptions.push_back(std::move(each));
  }
  if (exceptions.size() > maxExceptions)
    throw base::ApiError(
        400, "an environment can have " + std::to_string(maxExceptions) + " exceptions at most");
  applyLimits(body.value("Limits"), environment.limits);
  environment.requiresMajority =
      body.flag("RequireMajority").value_or(environment.requiresMajority);
  if (body.flag("ForgetMembers").value_or(false)) environment.hadMembers = false;
}

void auditChanges(const RequestBody& body, const catalog::ApiRequest& request) {
  for (const char* member : {"Allow", "Disallow"}) {
    for (const std::string& each : body.texts(member)) {
      std::string& text = request.extras.audited[member];
      text.append(text.empty() ? "" : " ").append(each);
    }
  }
}

std::vector<std::string> nodeNames(const Site& site, const Environment& environment) {
  std::vector<std::string> names;
  for (const cluster::Node& node : site.context.view.nodesOf(environment.name))
    names.push_back(node.name);
  std::ranges::sort(names);
  return names;
}

void writeEnvironment(base::JsonWriter& json, const Site& site, const Environment& environment) {
  json.object().member("ID", environment.id).member("Name", environment.name);
  json.member("Version", versionOf(site, environmentKind.key(environment.id)));
  json.members("Allow", environment.exceptions).object("Limits");
  for (const auto& [name, member] : limitNames) json.member(name, environment.limits.*member);
  json.endObject().member("RequireMajority", environment.requiresMajority);
  json.member("HadMembers", environment.hadMembers);
  json.members("Nodes", nodeNames(site, environment));
  json.member("CreatedAt", environment.created > 0 ? base::timeText(environment.created)
                                                   : site.context.agent.config().createdAt);
  json.endObject();
}

std::string environmentJson(const Site& site, const Environment& environment) {
  base::JsonWriter json;
  writeEnvironment(json, site, environment);
  return json.text() + "\n";
}

bool isShownTo(const Site& site, const catalog::Principal& caller, const std::string& environment) {
  if (caller.isAdmin() || environment == caller.environment) return caller.role != Role::none;
  const User* user = site.directory().user(caller.user);
  return user && site.directory().roleOf(*user, environment) != Role::none;
}

std::string listEnvironments(const Site& site, const catalog::Principal& caller) {
  base::JsonWriter json;
  json.list();
  for (const auto& [id, environment] : site.directory().environments()) {
    if (!site.directory().isRevoked(id) && isShownTo(site, caller, id))
      writeEnvironment(json, site, environment);
  }
  return json.endList().text() + "\n";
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

base::Task<std::string> createEnvironment(Site& site, const catalog::ApiRequest& request) {
  const RequestBody body(request.body, {"Name", "Allow", "Limits", "RequireMajority"});
  Environment environment{catalog::randomId(), body.requiredText("Name")};
  if (!isName(environment.name)) throw base::ApiError(400, std::string(nameRule));
  environment.created = base::unixTime();
  applyChanges(body, environment);
  request.extras.audited["Name"] = environment.name;
  auditChanges(body, request);
  std::string action = "create environment " + environment.name;
  std::function<base::Task<>()> work = [&] { return storeEnvironment(site, environment); };
  co_await site.addRights(std::move(action), std::move(work));
  co_return environmentJson(site, environment);
}

base::Task<std::string> updateEnvironment(Site& site, const catalog::ApiRequest& request) {
  const RequestBody body(request.body,
                         {"Allow", "Disallow", "Limits", "RequireMajority", "ForgetMembers"});
  const Environment current = environmentOf(site, request);
  if (body.flag("ForgetMembers").value_or(false)) {
    if (hasMemberBinding(site.directory(), current.id))
      throw base::ApiError(
          409,
          "environment " + current.name +
              " still has a member or an owner; remove them, and try again after a few seconds");
    request.extras.audited["ForgetMembers"] = "true";
  }
  request.extras.audited["Environment"] = current.name;
  auditChanges(body, request);
  auto change = [&](std::optional<Environment>& stored) {
    checkVersion(site, request, environmentKind.key(current.id));
    if (!stored && current.id != cluster::defaultEnvironment)
      throw base::ApiError(404, "No such environment: " + current.name);
    if (!stored) stored = current;
    applyChanges(body, *stored);
    return true;
  };
  std::string action = "update environment " + current.name;
  std::function<base::Task<>()> work = [&] {
    return site.store.update(environmentKind, current.id, change, catalog::Wait::allNodes,
                             current.name);
  };
  co_await site.addRights(std::move(action), std::move(work));
  co_return environmentJson(site, environmentOf(site, request));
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
                              const Environment& environment, std::string& response) {
  refuseUnlessEmpty(site, environment);
  response = co_await revokeFor(site, request, environment.id, 0);
  co_await site.store.erase(environmentKind, environment.id, catalog::Wait::allNodes,
                            environment.name);
}

base::Task<std::string> removeEnvironment(Site& site, const catalog::ApiRequest& request) {
  const Environment environment = environmentOf(site, request);
  if (environment.id == cluster::defaultEnvironment)
    throw base::ApiError(400, "the environment default cannot be removed");
  std::string response, action = "remove environment " + environment.name;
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
      {"GET", "/drover/access/environments", "environment.read",
       "Lists the environments in which the caller has a role."},
      [&site](const auto& request) { return listEnvironments(site, request.principal); });
  routes.addClusterWide(
      {"GET", "/drover/access/environments/{id}", "environment.read", "Shows an environment."},
      [&site](const auto& request) { return environmentJson(site, environmentOf(site, request)); });
  routes.addClusterWide(
      {"POST", "/drover/access/environments", "environment.create",
       "Creates an environment. Body: `Name`, `Allow`, `Limits`, `RequireMajority`.",
       maxRequestBody, 201},
      [&site](const auto& request) { return createEnvironment(site, request); });
  routes.addClusterWide({"POST", "/drover/access/environments/{id}/update", "environment.update",
                         "Changes an environment. Query: `version`. Body: `Allow`, `Disallow`, "
                         "`Limits`, `RequireMajority`, `ForgetMembers`.",
                         maxRequestBody},
                        [&site](const auto& request) { return updateEnvironment(site, request); });
  routes.addClusterWide(
      {"DELETE", "/drover/access/environments/{id}", "environment.remove",
       "Removes an empty environment, with its role bindings and service accounts."},
      [&site](const auto& request) { return removeEnvironment(site, request); });
}

}  // namespace auth
