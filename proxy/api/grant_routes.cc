#include "proxy/api/grant_routes.h"

#include <set>

#include "access/auth/model/grants.h"
#include "access/auth/routes.h"
#include "access/signin/invitation.h"
#include "base/api_error.h"
#include "base/rfc3339.h"
#include "base/wall_clock.h"
#include "workloads/services/webhooks/webhook.h"

namespace proxy {
namespace {

struct ListedGrant {
  api::Grant shown;
  int64_t expires = 0;         // of a credential
  std::string objectKey = {};  // of a webhook, which is erased rather than revoked
};

void addWebhooks(const auth::Site& site, const auth::Grants& grants,
                 std::vector<ListedGrant>& all) {
  for (const auto& [environmentId, environment] : site.directory().environments()) {
    catalog::ObjectKind<services::Webhook> kind = services::webhookKind;
    const std::string prefix = cluster::keyPrefixOf(environmentId).append(kind.prefix);
    kind.prefix = prefix;
    for (const auto& [id, hook] : site.store.list(kind)) {
      if (grants.includes(hook.createdBy, environmentId))
        all.push_back({{"webhook", id, "", environment.name, "", hook.createdBy, hook.created},
                       0,
                       prefix + id});
    }
  }
}

std::vector<ListedGrant> grantsOf(const auth::Site& site, const catalog::ApiRequest& request) {
  const std::string user = request.query.value("user");
  if (user.empty()) throw base::ApiError(400, "the parameter user is required");
  const auth::Directory& directory = site.directory();
  const auth::Grants grants(directory, user, request.principal, base::unixTime());
  std::vector<ListedGrant> all;
  all.reserve(grants.bindings.size() + grants.credentials.size());
  for (const auth::Binding* each : grants.bindings)
    all.push_back(
        {{"role", each->id, directory.displayName(each->subject),
          auth::environmentName(directory, each->environment),
          std::string(auth::nameOf(each->role)), each->createdBy, base::timeText(each->created)}});
  for (const auth::IssuedCredential* each : grants.credentials)
    all.push_back(
        {{"credential", each->id, "user:" + directory.displayName(*directory.user(each->user)),
          auth::environmentName(directory, each->environment), "", each->createdBy,
          base::timeText(each->created)},
         each->expires});
  for (const auto& [id, each] : site.store.list(signin::invitationKind)) {
    // One whose sender has lost the role could be used again if the sender got it back.
    const bool isOpen =
        each.use.empty() && each.expires > base::unixTime() && !directory.isRevoked(id);
    if (isOpen && !each.isForPassword() && grants.includes(each.createdBy, each.environment))
      all.push_back(
          {{"invitation", id, "", auth::environmentName(directory, each.environment),
            std::string(auth::nameOf(each.role)), each.createdBy, base::timeText(each.created)}});
  }
  addWebhooks(site, grants, all);
  // A misspelled name must not look like a user who has granted nothing.
  if (all.empty() && !directory.findUser(user))
    throw base::ApiError(404, "No such user, and no grants by that name: " + user.substr(0, 128));
  return all;
}

std::vector<api::Grant> shownGrants(const std::vector<ListedGrant>& grants) {
  std::vector<api::Grant> all(grants.size());
  std::ranges::transform(grants, all.begin(), &ListedGrant::shown);
  return all;
}

// Webhooks need a quorum. They go first if there is one, because only the role of their creator
// may lead to them.
base::Task<api::RevokedGrants> revokeGrants(auth::Site& site, const catalog::ApiRequest& request) {
  const std::vector<ListedGrant> grants = grantsOf(site, request);
  request.extras.audited["Subject"] = "user:" + request.query.value("user");
  request.extras.audited["Revoked"] = std::to_string(grants.size());
  static constexpr auto anyKind = catalog::textKind("");
  std::string remaining;
  for (const ListedGrant& each : grants) {
    if (each.objectKey.empty()) continue;
    if (site.context.whole.leadership.hasQuorum()) {
      co_await site.store.erase(anyKind, each.objectKey, catalog::Wait::allNodes, each.objectKey);
    } else {
      remaining += " " + each.shown.id;
    }
  }
  std::set<std::string> unreachable;
  for (const ListedGrant& each : grants) {
    if (!each.objectKey.empty()) continue;
    const std::vector<std::string> nodes =
        co_await site.revoke(each.shown.id, request.principal, each.expires);
    unreachable.insert(nodes.begin(), nodes.end());
  }
  if (!remaining.empty())
    throw base::ApiError(503,
                         "the roles and credentials are revoked, but removing these webhooks "
                         "needs a quorum:" +
                             remaining);
  api::RevokedGrants response;
  response.revoked = shownGrants(grants);
  response.unreachable.assign(unreachable.begin(), unreachable.end());
  co_return response;
}

}  // namespace

void addGrantRoutes(auth::Site& site) {
  catalog::ApiRoutes& routes = site.context.routes;
  routes.addClusterWide(
      {"GET", "/drover/access/grants?user!", "user.read", catalog::Target::none,
       "Lists the roles, credentials, invitations and webhooks that a user has granted, directly "
       "or through others. The user may have been removed."},
      [&site](const auto& request) { return shownGrants(grantsOf(site, request)); });
  routes.addClusterWide({"DELETE", "/drover/access/grants?user!", "user.update",
                         catalog::Target::none, "Revokes those grants."},
                        [&site](const auto& request) { return revokeGrants(site, request); });
}

}  // namespace proxy
