#include "access/auth/model/decision.h"

namespace auth {
namespace {

using CredentialKind = Credential::Kind;

constexpr size_t maxQuotedName = 64;

// A node that may lack a revocation admits no credential that can be revoked.
std::string whyUnready(const Directory& directory, const NodeState& node, CredentialKind kind) {
  if (kind == CredentialKind::socket || kind == CredentialKind::plainTcp) return {};
  if (kind == CredentialKind::adminCertificate && (!node.isClustered || !directory.isInUse()))
    return {};
  if (!node.isClustered)
    return "this node admits no users while it is locked or not in a cluster; use another node, or "
           "its admin socket";
  if (!node.hasSynced)
    return "this node has just started and is fetching the revocations; try again";
  return {};
}

std::string environmentFor(const Directory& directory, const NodeState& node,
                           const Credential& credential) {
  if (!credential.environment.empty()) return credential.environment;
  std::string own(node.environment);
  if (credential.kind != CredentialKind::session || directory.roleOf(credential, own) != Role::none)
    return own;
  for (const auto& [id, environment] : directory.environments()) {
    if (directory.roleOf(credential, id) != Role::none) return id;
  }
  return own;
}

// Does not tell a user without a role whether the environment exists.
std::string whyDenied(const Directory& directory, const Credential& credential,
                      const std::string& environment, Role role, Permission permission,
                      std::string_view action) {
  const std::string holder = holderOf(directory, credential);
  const std::string needed(nameOf(roleFor(permission)));
  std::string why =
      "permission denied: " + std::string(action) + " needs the " +
      (permission == Permission::admin
           ? "role admin"
           : "permission " + std::string(nameOf(permission)) + " (role " + needed + " or higher)") +
      ", and " + holder;
  why += role == Role::none ? " has no role" : " has the role " + std::string(nameOf(role));
  why += " in " + environment;
  if (permission == Permission::admin) return why + "; ask an admin";
  const User* user = directory.user(credential.user);
  if (user && user->isServiceAccount() && roleFor(permission) > Role::member)
    return why + "; a service account cannot have that role, so ask an owner";
  const std::string subject =
      credential.kind == CredentialKind::unixAccount ? holder : "user:" + holder;
  return why + "; an owner can run \"docker drover member add " + subject + " --env " +
         environment + " --role " + needed + "\"";
}

}  // namespace

std::string holderOf(const Directory& directory, const Credential& credential) {
  if (credential.kind == CredentialKind::unixAccount) return "unix:" + credential.name;
  const auto user = directory.users().find(credential.user);
  return user == directory.users().end() ? credential.name : directory.displayName(user->second);
}

Decision decide(const Directory& directory, const NodeState& node, const Credential& credential,
                std::string_view asked, Permission permission, std::string_view action) {
  Decision decision;
  auto refuse = [&decision](int status, std::string why) {
    decision.status = status;
    decision.refusal = std::move(why);
    return std::move(decision);
  };
  if (std::string why = whyUnready(directory, node, credential.kind); !why.empty())
    return refuse(503, std::move(why));
  const Environment* environment = asked.empty() ? nullptr : directory.environment(asked);
  if (asked.empty()) decision.environment = environmentFor(directory, node, credential);
  if (environment) decision.environment = environment->id;
  if (std::string why = directory.whyInvalid(credential, node.now); !why.empty())
    return refuse(403, std::move(why));
  if (credential.kind == CredentialKind::adminCertificate && !node.acceptsAdminCertificates)
    return refuse(403, "this node has admin_certificates set to off; run \"docker drover login\"");
  decision.isCredentialValid = true;
  decision.role = directory.roleOf(credential, decision.environment);
  if (credential.kind == CredentialKind::socket && asked.empty()) return decision;

  if (asked.empty()) environment = directory.environment(decision.environment);
  const std::string name = environment && asked.empty()
                               ? environment->name
                               : std::string(asked.substr(0, maxQuotedName));
  if (!environment && asked.empty() && decision.role < roleFor(permission))
    return refuse(403, credential.environment.empty()
                           ? "this node is in no environment; use another node"
                           : "the environment of this " + std::string(nameOf(credential.kind)) +
                                 " was removed; use a context or a credential for another one");
  if (decision.role == Role::admin && !environment && !asked.empty())
    return refuse(404, "No such environment: " + name + "; see \"docker drover env ls\"");
  if (decision.role != Role::admin && !credential.environment.empty() &&
      credential.environment != decision.environment) {
    const Environment* own = directory.environment(credential.environment);
    return refuse(403, "this " + std::string(nameOf(credential.kind)) +
                           " is valid only for the environment " +
                           (own ? own->name : "that it was issued for") +
                           "; use a context or a credential for " + name);
  }
  if (decision.role < roleFor(permission))
    return refuse(403, whyDenied(directory, credential, name, decision.role, permission, action));
  if (environment && environment->requiresMajority && !node.hasMajority &&
      credential.kind != CredentialKind::socket)
    return refuse(503, "the environment " + environment->name +
                           " requires a majority of the nodes, and this node cannot reach one; use "
                           "another node, or its admin socket");
  return decision;
}

}  // namespace auth
