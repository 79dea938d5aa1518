// Users, and what a caller can learn about itself.

#include "access/auth/browser_session.h"
#include "access/auth/model/decision.h"
#include "access/auth/request_body.h"
#include "access/auth/routes.h"
#include "base/rfc3339.h"
#include "cluster/ca/node_trust.h"

namespace auth {
namespace {

const User& userOf(const Site& site, const catalog::ApiRequest& request) {
  const User* user = site.directory().findUser(request.object);
  if (!user) throw base::ApiError(404, "No such user: " + request.object.substr(0, 128));
  request.extras.audited["Subject"] = "user:" + site.directory().displayName(*user);
  return *user;
}

void writeUser(base::JsonWriter& json, const Site& site, const User& user) {
  const Directory& directory = site.directory();
  const Provider* provider = directory.provider(user.provider);
  const bool isAdmin = directory.roleOf(user, "") == Role::admin;
  json.object().member("ID", user.id).member("Name", directory.displayName(user));
  json.member("Version", versionOf(site, userKind.key(user.id)));
  json.member("Provider", provider ? provider->name : "local");
  json.member("Disabled", directory.isDisabled(user)).member("Admin", isAdmin);
  json.member("HasPassword", !user.passwordHash.empty()).list("Groups");
  for (const Group& group : user.groups) json.value(std::string_view(group.name));
  json.endList().list("Roles");
  for (const auto& [id, environment] : directory.environments()) {
    const Role role = directory.roleOf(user, id);
    if (role != Role::none && !isAdmin)
      json.object()
          .member("Environment", environment.name)
          .member("Role", nameOf(role))
          .endObject();
  }
  json.endList().member("CreatedAt", base::timeText(user.created));
  if (user.signedIn > 0) json.member("SignedInAt", base::timeText(user.signedIn));
  json.endObject();
}

std::string listUsers(const Site& site) {
  base::JsonWriter json;
  json.list();
  for (const auto& [id, user] : site.directory().users()) {
    if (!user.isServiceAccount() && !site.directory().isRemoved(user)) writeUser(json, site, user);
  }
  return json.endList().text() + "\n";
}

std::string inspectUser(const Site& site, const catalog::ApiRequest& request) {
  base::JsonWriter json;
  writeUser(json, site, userOf(site, request));
  return json.text() + "\n";
}

base::Task<std::string> updateUser(Site& site, const catalog::ApiRequest& request) {
  const std::optional<bool> disables = RequestBody(request.body, {"Disabled"}).flag("Disabled");
  if (!disables) throw base::ApiError(400, "Disabled is required");
  const User user = userOf(site, request);
  checkVersion(site, request, userKind.key(user.id));
  request.extras.audited["Disabled"] = *disables ? "true" : "false";
  if (*disables) co_return co_await revokeFor(site, request, user.epoch, 0);
  auto enable = [&site](std::optional<User>& stored) {
    if (!stored || !site.directory().isDisabled(*stored)) return false;
    stored->epoch = randomHex(12);
    return true;
  };
  co_await site.store.update(userKind, user.id, enable, catalog::Wait::allNodes, user.name);
  co_return inspectUser(site, request);
}

// The role bindings of a provider's user go by the provider's ID, and would admit the user again.
base::Task<std::string> removeUser(Site& site, const catalog::ApiRequest& request) {
  const User user = userOf(site, request);
  std::set<std::string> bindings;
  const Subject subject{Subject::Kind::user, user.provider, user.name, user.externalId};
  for (const Binding* each : site.directory().bindingsOf(subject)) bindings.insert(each->id);
  std::string response = co_await revokeFor(site, request, user.id, 0);
  for (const std::string& id : bindings) co_await site.revoke(id, request.principal, 0);
  co_return response;
}

base::Task<std::string> logOut(Site& site, const catalog::ApiRequest& request) {
  if (request.principal.user.empty())
    throw base::ApiError(400,
                         "only a user's certificate, session or token can be signed out; an admin "
                         "revokes other certificates with \"docker drover credential revoke\"");
  request.extras.headers += sessionCookieLine("", 0);
  return revokeFor(site, request, request.principal.credential, request.credentialExpires);
}

}  // namespace

std::string whoami(const Site& site, const Credential& credential,
                   const catalog::Principal& principal) {
  const Directory& directory = site.directory();
  const User* user = directory.user(credential.user);
  const Provider* provider = user ? directory.provider(user->provider) : nullptr;
  base::JsonWriter json;
  json.object()
      .member("ID", credential.user)
      .member("Name", principal.name)
      .member("Admin", principal.isAdmin());
  json.member("Provider", provider                            ? provider->name
                          : user && !user->isServiceAccount() ? "local"
                                                              : "");
  json.member("HasPassword", user && !user->passwordHash.empty());
  json.object("Credential").member("ID", credential.id).member("Kind", nameOf(credential.kind));
  if (credential.expires > 0) json.member("Expires", base::timeText(credential.expires));
  json.endObject().member("Environment", environmentName(directory, principal.environment));
  json.member("Role", nameOf(principal.role)).list("Permissions");
  for (const Permission each : {Permission::view, Permission::operate, Permission::deploy,
                                Permission::manage, Permission::admin}) {
    if (principal.role >= roleFor(each)) json.value(nameOf(each));
  }
  json.endList().list("Environments");
  for (const auto& [id, environment] : directory.environments()) {
    const Role role = directory.roleOf(credential, id);
    if (role == Role::none || directory.isRevoked(id) || !site.context.agent.clustered()) continue;
    json.object().member("ID", id).member("Name", environment.name).member("Role", nameOf(role));
    json.member("Nodes", site.context.view.nodesOf(environment.name).size()).endObject();
  }
  json.endList().member("AccessControl", directory.isInUse()).member("WebURL", site.anyWebUrl());
  if (site.context.agent.clustered())
    json.member("CAHash", cluster::digestText(site.context.agent.config().authorities.front()));
  return json.endObject().text() + "\n";
}

void addUserRoutes(Site& site) {
  catalog::ApiRoutes& routes = site.context.routes;
  routes.addClusterWide({"POST", "/drover/access/logout", "self.logout",
                         "Revokes the request's own certificate, session or token."},
                        [&site](const auto& request) { return logOut(site, request); });
  routes.addClusterWide(
      {"GET", "/drover/access/users", "user.read", "Lists the users with their roles."},
      [&site](const auto&) { return listUsers(site); });
  routes.addClusterWide({"GET", "/drover/access/users/{id...}", "user.read",
                         "Shows a user, by ID, `NAME` or `PROVIDER/NAME`."},
                        [&site](const auto& request) { return inspectUser(site, request); });
  routes.addClusterWide(
      {"POST", "/drover/access/users/{id...}/update", "user.update",
       "Disables a user, which revokes all of its credentials, or enables it. Body: `Disabled`.",
       maxRequestBody},
      [&site](const auto& request) { return updateUser(site, request); });
  routes.addClusterWide({"DELETE", "/drover/access/users/{id...}", "user.remove",
                         "Removes a user, and revokes its credentials."},
                        [&site](const auto& request) { return removeUser(site, request); });
}

}  // namespace auth
