#include "access/signin/invitation.h"

#include <algorithm>

#include "base/digest.h"
#include "base/json.h"

namespace signin {
namespace {

std::string encodeInvitation(const Invitation& invitation) {
  base::JsonWriter json;
  json.object().member("TokenHash", invitation.tokenHash);
  json.member("Environment", invitation.environment).member("Role", auth::nameOf(invitation.role));
  json.member("User", invitation.user).member("Epoch", invitation.epoch);
  json.member("CreatedBy", invitation.createdBy).member("Inviter", invitation.inviter);
  json.members("Grounds", invitation.grounds).member("Use", invitation.use);
  json.member("Created", invitation.created).member("Expires", invitation.expires);
  return json.endObject().text();
}

std::optional<Invitation> decodeInvitation(std::string_view id,
                                           const cluster::ObjectVersion& stored) {
  const rapidjson::Document json = base::parseJson(stored.value);
  const auto text = [&](const char* name) { return std::string(base::text(json, name)); };
  const auto time = [&](const char* name) {
    return static_cast<int64_t>(std::min<uint64_t>(base::number(json, name), UINT32_MAX));
  };
  if (text("TokenHash").empty()) return std::nullopt;
  return Invitation{std::string(id),
                    text("TokenHash"),
                    text("Environment"),
                    auth::parseRole(text("Role")).value_or(auth::Role::none),
                    text("User"),
                    text("Epoch"),
                    text("CreatedBy"),
                    text("Inviter"),
                    base::texts(json, "Grounds"),
                    time("Created"),
                    time("Expires"),
                    text("Use")};
}

bool hasInviterRole(const Invitation& invitation, const auth::Directory& directory) {
  if (invitation.inviter.empty()) {
    return std::ranges::none_of(invitation.grounds,
                                [&](const std::string& each) { return directory.isRevoked(each); });
  }
  const auth::User* inviter = directory.user(invitation.inviter);
  // Enabling a user whose account was stolen must not revive the thief's invitations.
  if (inviter && !invitation.isForPassword() && !invitation.epoch.empty() &&
      invitation.epoch != inviter->epoch)
    return false;
  return inviter && !directory.isDisabled(*inviter) &&
         directory.roleOf(*inviter, invitation.environment) >= inviterRoleFor(invitation);
}

}  // namespace

const catalog::ObjectKind<Invitation> invitationKind{auth::invitationObjects, decodeInvitation,
                                                     encodeInvitation};

std::string invitationIdOf(std::string_view token) {
  return base::sha256(token).substr(0, 24);
}

auth::Role inviterRoleFor(const Invitation& invitation) {
  return invitation.isForPassword() ? auth::Role::admin
                                    : std::max(invitation.role, auth::Role::owner);
}

std::vector<std::string> groundsOf(const Invitation& invitation, const catalog::Principal& inviter,
                                   const auth::Directory& directory) {
  if (!inviter.name.starts_with("unix:")) return {inviter.credential};
  std::vector<std::string> grounds;
  for (const auto& [id, binding] : directory.bindings()) {
    const bool mayMatch = binding.subject.kind == auth::Subject::Kind::unixGroup ||
                          directory.displayName(binding.subject) == inviter.name;
    const bool suffices =
        binding.role == auth::Role::admin || (binding.role >= inviterRoleFor(invitation) &&
                                              binding.environment == invitation.environment);
    if (mayMatch && suffices && !directory.isRemoved(binding)) grounds.push_back(id);
  }
  return grounds;
}

std::string whyUnusable(const Invitation& invitation, const auth::Directory& directory,
                        int64_t now) {
  if (!invitation.use.empty()) return "it has been used";
  if (invitation.expires <= now) return "it has expired";
  if (directory.isRevoked(invitation.id)) return "it has been revoked";
  if (!invitation.environment.empty() && !directory.environment(invitation.environment))
    return "its environment has been removed";
  if (invitation.isForPassword()) {
    const auth::User* user = directory.user(invitation.user);
    if (!user || user->epoch != invitation.epoch || directory.isDisabled(*user))
      return "its user has been removed, disabled or given another password";
  }
  return hasInviterRole(invitation, directory) ? "" : "its sender no longer has the necessary role";
}

}  // namespace signin
