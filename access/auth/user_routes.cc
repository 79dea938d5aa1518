// Users, and what a caller can learn about itself.

#include "access/auth/browser_session.h"
#include "access/auth/model/decision.h"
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

api::User shownUser(const Site& site, const User& user) {
  const Directory& directory = site.directory();
  const Provider* provider = directory.provider(user.provider);
  api::User shown;
  shown.id = user.id;
  shown.name = directory.displayName(user);
  shown.version = versionOf(site, userKind.key(user.id));
  shown.provider = provider ? provider->name : "local";
  shown.isDisabled = directory.isDisabled(user);
  shown.isAdmin = directory.roleOf(user, "") == Role::admin;
  shown.hasPassword = !user.passwordHash.empty();
  for (const Group& group : user.groups) shown.groups.push_back(group.name);
  for (const auto& [id, environment] : directory.environments()) {
    const Role role = directory.roleOf(user, id);
    if (role != Role::none && !shown.isAdmin)
      shown.roles.push_back({environment.name, std::string(nameOf(role))});
  }
  shown.createdAt = base::timeText(user.created);
  if (user.signedIn > 0) shown.signedInAt = base::timeText(user.signedIn);
  return shown;
}

std::vector<api::User> listUsers(const Site& site) {
  std::vector<api::User> all;
  for (const auto& [id, user] : site.directory().users()) {
    if (!user.isServiceAccount() && !site.directory().isRemoved(user))
      all.push_back(shownUser(site, user));
  }
  return all;
}

base::Task<base::Encoded<api::UserUpdated>> updateUser(Site& site,
                                                       const catalog::ApiRequest& request,
                                                       bool disables) {
  const User user = userOf(site, request);
  checkVersion(site, request, userKind.key(user.id));
  request.extras.audited["Disabled"] = disables ? "true" : "false";
  base::Encoded<api::UserUpdated> response;
  if (disables) {
    const api::Revocation revocation = co_await revokeFor(site, request, user.epoch, 0);
    response.json = base::encodeJson(revocation);
    co_return response;
  }
  auto enable = [&site](std::optional<User>& stored) {
    if (!stored || !site.directory().isDisabled(*stored)) return false;
    stored->epoch = randomHex(12);
    return true;
  };
  co_await site.store.update(userKind, user.id, enable, catalog::Wait::allNodes, user.name);
  response.json = base::encodeJson(shownUser(site, userOf(site, request)));
  co_return response;
}

// The role bindings of a provider's user go by the provider's ID, and would admit the user again.
base::Task<api::Revocation> removeUser(Site& site, const catalog::ApiRequest& request) {
  const User user = userOf(site, request);
  std::set<std::string> bindings;
  const Subject subject{Subject::Kind::user, user.provider, user.name, user.externalId};
  for (const Binding* each : site.directory().bindingsOf(subject)) bindings.insert(each->id);
  api::Revocation response = co_await revokeFor(site, request, user.id, 0);
  for (const std::string& id : bindings) co_await site.revoke(id, request.principal, 0);
  co_return response;
}

base::Task<api::Revocation> logOut(Site& site, const catalog::ApiRequest& request) {
  if (request.principal.user.empty())
    throw base::ApiError(400,
                         "only a user's certificate, session or token can be signed out; an admin "
                         "revokes other certificates with \"docker drover credential revoke\"");
  request.extras.headers += sessionCookieLine("", 0);
  return revokeFor(site, request, request.principal.credential, request.credentialExpires);
}

}  // namespace

api::Identity whoami(const Site& site, const Credential& credential,
                     const catalog::Principal& principal) {
  const Directory& directory = site.directory();
  const User* user = directory.user(credential.user);
  const Provider* provider = user ? directory.provider(user->provider) : nullptr;
  api::Identity shown;
  shown.id = credential.user;
  shown.name = principal.name;
  shown.isAdmin = principal.isAdmin();
  shown.provider = provider ? provider->name : user && !user->isServiceAccount() ? "local" : "";
  shown.hasPassword = user && !user->passwordHash.empty();
  shown.credential = {credential.id, std::string(nameOf(credential.kind)), {}};
  if (credential.expires > 0) shown.credential.expires = base::timeText(credential.expires);
  shown.environment = environmentName(directory, principal.environment);
  shown.role = nameOf(principal.role);
  for (const Permission each : {Permission::view, Permission::operate, Permission::deploy,
                                Permission::manage, Permission::admin}) {
    if (principal.role >= roleFor(each)) shown.permissions.emplace_back(nameOf(each));
  }
  for (const auto& [id, environment] : directory.environments()) {
    const Role role = directory.roleOf(credential, id);
    if (role == Role::none || directory.isRevoked(id) || !site.context.agent.clustered()) continue;
    shown.environments.push_back({id, environment.name, std::string(nameOf(role)),
                                  site.context.view.nodesOf(environment.name).size()});
  }
  shown.hasAccessControl = directory.isInUse();
  shown.webUrl = site.anyWebUrl();
  if (site.context.agent.clustered())
    shown.caHash = cluster::digestText(site.context.agent.config().authorities.front());
  return shown;
}

void addUserRoutes(Site& site) {
  catalog::ApiRoutes& routes = site.context.routes;
  routes.addClusterWide({"POST", "/drover/access/logout", "self.logout", catalog::Target::none,
                         "Revokes the request's own certificate, session or token."},
                        [&site](const auto& request) { return logOut(site, request); });
  routes.addClusterWide({"GET", "/drover/access/users", "user.read", catalog::Target::none,
                         "Lists the users with their roles."},
                        [&site](const auto&) { return listUsers(site); });
  routes.addClusterWide(
      {"GET", "/drover/access/users/{id...}", "user.read", catalog::Target::none,
       "Shows a user, by ID, `NAME` or `PROVIDER/NAME`."},
      [&site](const auto& request) { return shownUser(site, userOf(site, request)); });
  routes.addClusterWide<api::UserUpdate>(
      {"POST", "/drover/access/users/{id...}/update?version:integer", "user.update",
       catalog::Target::none,
       "Disables a user, which revokes all of its credentials, or enables it."},
      [&site](const auto& request, const auto& body) {
        return updateUser(site, request, *body.isDisabled);
      });
  routes.addClusterWide({"DELETE", "/drover/access/users/{id...}", "user.remove",
                         catalog::Target::none, "Removes a user, and revokes its credentials."},
                        [&site](const auto& request) { return removeUser(site, request); });
}

}  // namespace auth
