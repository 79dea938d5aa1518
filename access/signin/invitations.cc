#include "access/signin/invitations.h"

#include <algorithm>

#include "access/auth/routes.h"
#include "base/api_error.h"
#include "base/digest.h"
#include "base/duration.h"
#include "base/rfc3339.h"
#include "base/wall_clock.h"

namespace signin {
namespace {

constexpr std::chrono::seconds defaultValidity = std::chrono::hours(72);
constexpr int maxInvitations = 500;  // of one environment

int64_t validityOf(const std::string& text) {
  if (text.empty()) return defaultValidity.count();
  const auto duration = base::parseLongDuration(text);
  if (!duration || *duration < std::chrono::seconds(1) || *duration > std::chrono::days(30))
    throw base::ApiError(400, "ValidFor: must be a duration from 1s to 30d, such as 72h");
  return std::chrono::ceil<std::chrono::seconds>(*duration).count();
}

bool isManagedBy(const Invitation& invitation, const catalog::Principal& principal) {
  return !invitation.isForPassword() &&
         (principal.isAdmin() || invitation.environment == principal.environment);
}

[[noreturn]] void refuseInvitation(const std::string& why) {
  throw base::ApiError(403, "the invitation is not valid: " + why + "; ask for a new one");
}

}  // namespace

std::string caHashOf(const auth::Site& site) {
  return cluster::digestText(site.context.agent.config().authorities.front());
}

Invitations::Invitations(auth::Site& site, audit::Log& audit)
    : site_(site),
      audit_(audit),
      collector_(site.context.whole,
                 {.name = "invitations",
                  .runsOn = catalog::RunsOn::leader,
                  .delay = std::chrono::seconds(2),
                  .resync = std::chrono::minutes(10)},
                 [this] { return collect(); }) {
  site.onChange([this] { collector_.wake(); });
  site.store.watch(invitationKind, [this](const auto&...) { collector_.wake(); });

  using Request = const catalog::ApiRequest&;
  catalog::ApiRoutes& routes = site.context.routes;
  routes.addClusterWide({"GET", "/drover/access/invitations?environment", "invitation.read",
                         catalog::Target::none, "Lists the open invitations."},
                        [this](Request request) { return list(request); });
  routes.addClusterWide<api::NewInvitation>(
      {"POST", "/drover/access/invitations", "invitation.create", catalog::Target::none,
       "Creates a one-time link that gives a role.", 4096, 201},
      [this](Request request, const auto& body) { return create(request, body); });
  routes.addClusterWide({"GET", "/drover/access/invitations/{id}", "invitation.read",
                         catalog::Target::none, "Shows an invitation."},
                        [this](Request request) { return describe(managed(request)); });
  routes.addClusterWide({"DELETE", "/drover/access/invitations/{id}", "invitation.remove",
                         catalog::Target::none, "Revokes an invitation."},
                        [this](Request request) { return remove(request); });
}

std::string Invitations::environmentOf(const Invitation& invitation) const {
  if (invitation.environment.empty()) return "";
  const auth::Environment* environment = site_.directory().environment(invitation.environment);
  return environment ? environment->name : "";
}

api::Invitation Invitations::describe(const Invitation& invitation) const {
  return {.id = invitation.id,
          .environment = environmentOf(invitation),
          .role = std::string(auth::nameOf(invitation.role)),
          .createdBy = invitation.createdBy,
          .createdAt = base::timeText(invitation.created),
          .expires = base::timeText(invitation.expires),
          .link = {}};
}

std::vector<api::Invitation> Invitations::list(const catalog::ApiRequest& request) const {
  const std::string named = request.query.value("environment");
  const std::string only = named.empty() ? "" : site_.managedEnvironment(request, named).id;
  std::vector<api::Invitation> all;
  for (const auto& [id, each] : site_.store.list(invitationKind)) {
    if (!isManagedBy(each, request.principal) || (!only.empty() && each.environment != only) ||
        !whyUnusable(each, site_.directory(), base::unixTime()).empty())
      continue;
    all.push_back(describe(each));
  }
  return all;
}

Invitation Invitations::managed(const catalog::ApiRequest& request) const {
  std::optional<Invitation> found = site_.store.get(invitationKind, request.object);
  if (!found || !isManagedBy(*found, request.principal) || !found->use.empty() ||
      site_.directory().isRevoked(found->id))
    throw base::ApiError(404, "no such invitation: " + request.object);
  return *found;
}

base::Task<api::Revocation> Invitations::remove(const catalog::ApiRequest& request) {
  const Invitation invitation = managed(request);
  request.extras.audited["Role"] = auth::nameOf(invitation.role);
  request.extras.audited["Environment"] = environmentOf(invitation);
  return auth::revokeFor(site_, request, invitation.id, 0);
}

base::Task<api::Invitation> Invitations::create(const catalog::ApiRequest& request,
                                                const api::NewInvitation& body) {
  const auth::Role role = auth::requestedRole(body.role);
  request.extras.audited["Role"] = auth::nameOf(role);
  if (role > request.principal.role)
    throw base::ApiError(403, "Role: an invitation cannot give more than the inviter's own role");
  Invitation invitation{
      .id = "", .role = role, .expires = base::unixTime() + validityOf(body.validFor)};
  if (role != auth::Role::admin) {
    invitation.environment = site_.managedEnvironment(request, body.environment).id;
  } else if (!body.environment.empty()) {
    throw base::ApiError(400, "Environment: the role admin is for the whole cluster; leave it out");
  }
  request.extras.audited["Environment"] = environmentOf(invitation);
  const auto isRival = [&](const auto& each) {
    return !each.second.isForPassword() && each.second.environment == invitation.environment;
  };
  if (std::ranges::count_if(site_.store.list(invitationKind), isRival) >= maxInvitations)
    throw base::ApiError(409, "the environment has 500 open invitations; remove some");

  const std::string link = co_await issue(invitation, request);
  request.extras.audited["TargetID"] = invitation.id;
  api::Invitation created = describe(invitation);
  created.link = link;
  co_return created;
}

base::Task<std::string> Invitations::passwordLink(const auth::User& user,
                                                  const catalog::ApiRequest& request) {
  Invitation invitation{.id = "",
                        .user = user.id,
                        .epoch = user.epoch,
                        .expires = base::unixTime() + defaultValidity.count()};
  co_return co_await issue(invitation, request);
}

base::Task<std::string> Invitations::issue(Invitation& invitation,
                                           const catalog::ApiRequest& request) {
  const std::string token = auth::randomHex(32);
  std::string link =
      site_.webUrl() + "/drover/ui/invitation#token=" + token + "&ca=" + caHashOf(site_);
  invitation.id = invitationIdOf(token);
  invitation.tokenHash = base::sha256(token);
  invitation.created = base::unixTime();
  invitation.createdBy = request.principal.name;
  invitation.inviter = request.principal.user;
  const auth::User* inviter = site_.directory().user(invitation.inviter);
  if (inviter && !invitation.isForPassword()) invitation.epoch = inviter->epoch;
  if (invitation.inviter.empty())
    invitation.grounds = groundsOf(invitation, request.principal, site_.directory());
  std::function<base::Task<>()> work = [&] {
    return site_.store.create(invitationKind, invitation.id, invitation);
  };
  co_await site_.addRights("create an invitation", std::move(work));
  co_return link;
}

Invitation Invitations::find(const std::string& token) const {
  std::optional<Invitation> found = site_.store.get(invitationKind, invitationIdOf(token));
  if (!found || found->tokenHash != base::sha256(token))
    refuseInvitation("it is incomplete, has been used or revoked, or has expired");
  const std::string why = whyUnusable(*found, site_.directory(), base::unixTime());
  if (!why.empty()) refuseInvitation(why);
  return *found;
}

base::Task<> Invitations::consume(Invitation invitation, audit::Entry entry) {
  entry.decision = audit::Entry::Decision::allowed;
  entry.action = "invitation.use";
  entry.target = invitation.id;
  entry.environment = environmentOf(invitation);
  entry.details = {{"Subject", "user:" + entry.user}, {"InvitedBy", invitation.createdBy}};
  if (!invitation.isForPassword()) entry.details["Role"] = auth::nameOf(invitation.role);
  if (audit_.isEnabled() && !audit_.write(std::move(entry)))
    throw base::ApiError(503, "this node cannot write its audit log; try another node");

  const std::string use = auth::randomHex(16);
  const auto mark = [&](std::optional<Invitation>& stored) {
    if (stored && stored->use == use) return false;  // an earlier attempt has succeeded
    const std::string why =
        stored ? whyUnusable(*stored, site_.directory(), base::unixTime()) : "it has been used";
    if (!why.empty()) refuseInvitation(why);
    stored->use = use;
    return true;
  };
  co_await site_.store.update(invitationKind, invitation.id, mark, catalog::Wait::quorum);
}

base::Task<> Invitations::grant(Invitation invitation, auth::User user) {
  auth::Binding binding{.id = "",
                        .subject = {.provider = user.provider,
                                    .name = user.name,
                                    .pinned = user.provider.empty() ? user.id : user.externalId},
                        .environment = invitation.environment,
                        .role = invitation.role,
                        .createdBy = invitation.createdBy};
  std::vector<std::string> replaced;
  for (const auth::Binding* each : site_.directory().bindingsOf(binding.subject)) {
    if (each->environment != binding.environment) continue;
    if (each->role >= binding.role) co_return;
    replaced.push_back(each->id);
  }
  co_await site_.createBinding(std::move(binding));
  const catalog::Principal by{.name = invitation.createdBy, .role = auth::Role::owner};
  for (const std::string& id : replaced) co_await site_.revoke(id, by, 0);
}

// An invitation that has ended is erased, so it does not return when its sender gets the role back.
base::Task<> Invitations::collect() {
  const auto all = site_.store.list(invitationKind);
  if (all.empty() || !site_.context.whole.leadership.hasQuorum()) co_return;
  for (const auto& each : all) {
    const Invitation& invitation = each.second;
    const int64_t now = base::unixTime();
    // The objects that a new invitation refers to may not have reached this node yet.
    const int64_t settled = std::min(invitation.created + 10, invitation.expires);
    if (now < settled || whyUnusable(invitation, site_.directory(), now).empty()) {
      collector_.wakeAfter(
          std::chrono::seconds((now < settled ? settled : invitation.expires) - now));
      continue;
    }
    try {
      co_await site_.store.erase(invitationKind, invitation.id, catalog::Wait::quorum);
    } catch (const base::ApiError& error) {
      if (error.status() != 503) throw;
      collector_.wakeAfter(std::chrono::seconds(30));  // the quorum has just been lost
      break;
    }
  }
}

}  // namespace signin
