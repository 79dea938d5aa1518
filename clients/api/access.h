#pragma once

// Users, environments, roles, credentials and the audit log. Times are in RFC 3339.

#include "clients/api/common.h"

namespace api {

inline constexpr const char* roles = "viewer operator member owner admin";

struct Revocation {
  Texts unreachable;
  void fields(Fields& f) {
    f("Unreachable", unreachable, "Nodes that may still honor what was revoked.");
  }
};

struct RoleInEnvironment {
  Text environment, role;
  void fields(Fields& f) { f("Environment", environment)("Role", role); }
};

struct User {
  Text id, name, provider, createdAt;
  uint64_t version = 0;
  bool isDisabled = false, isAdmin = false, hasPassword = false;
  Texts groups;
  std::vector<RoleInEnvironment> roles;
  std::optional<Text> signedInAt;
  void fields(Fields& f) {
    f("ID", id)("Name", name)("Version", version)("Provider", provider)("Disabled", isDisabled);
    f("Admin", isAdmin)("HasPassword", hasPassword)("Groups", groups)("Roles", roles);
    f("CreatedAt", createdAt)("SignedInAt", signedInAt);
  }
};

struct UserUpdate {
  std::optional<bool> isDisabled;
  void fields(Fields& f) { f("Disabled", isDisabled).required(); }
};

// The response is a User if the user was enabled, and a Revocation otherwise.
struct UserUpdated {
  std::optional<Text> id, name, provider, createdAt, signedInAt;
  std::optional<uint64_t> version;
  std::optional<bool> isDisabled, isAdmin, hasPassword;
  std::optional<Texts> groups, unreachable;
  std::optional<std::vector<RoleInEnvironment>> roles;
  void fields(Fields& f) {
    f("Unreachable", unreachable, "The only member if the user was disabled.");
    f("ID", id)("Name", name)("Version", version)("Provider", provider)("Disabled", isDisabled);
    f("Admin", isAdmin)("HasPassword", hasPassword)("Groups", groups)("Roles", roles);
    f("CreatedAt", createdAt)("SignedInAt", signedInAt);
  }
};

struct ShownCredential {
  Text id, kind;
  std::optional<Text> expires;
  void fields(Fields& f) { f("ID", id)("Kind", kind)("Expires", expires); }
};

struct OpenEnvironment {
  Text id, name, role;
  uint64_t nodes = 0;
  void fields(Fields& f) { f("ID", id)("Name", name)("Role", role)("Nodes", nodes); }
};

struct Identity {
  Text id, name, provider, environment, role, webUrl;
  bool isAdmin = false, hasPassword = false, hasAccessControl = false;
  ShownCredential credential;
  Texts permissions;
  std::vector<OpenEnvironment> environments;
  std::optional<Text> caHash;
  void fields(Fields& f) {
    f("ID", id)("Name", name)("Admin", isAdmin)("Provider", provider)("HasPassword", hasPassword);
    f("Credential", credential)("Environment", environment)("Role", role);
    f("Permissions", permissions).oneOf("view operate deploy manage admin");
    f("Environments", environments)("AccessControl", hasAccessControl)("WebURL", webUrl);
    f("CAHash", caHash);
  }
};

using Limits = std::map<Text, uint64_t>;

struct Environment {
  Text id, name, createdAt;
  uint64_t version = 0;
  Texts allow, nodes;
  Limits limits;
  bool requiresMajority = false, hadMembers = false;
  void fields(Fields& f) {
    f("ID", id)("Name", name)("Version", version)("Allow", allow)("Limits", limits);
    f("RequireMajority", requiresMajority)("HadMembers", hadMembers)("Nodes", nodes);
    f("CreatedAt", createdAt);
  }
};

struct EnvironmentRules {
  Texts allow;
  Limits limits;
  std::optional<bool> requiresMajority;
  void fields(Fields& f) {
    f("Allow", allow, "Exceptions to the allow-list.");
    f("Limits", limits, "By `containers`, `networks`, `services`, `objects` and `data`.");
    f("RequireMajority", requiresMajority);
  }
};

struct NewEnvironment : EnvironmentRules {
  Text name;
  void fields(Fields& f) { EnvironmentRules::fields(f("Name", name).required()); }
};

struct EnvironmentUpdate : EnvironmentRules {
  Texts disallow;
  bool forgetsMembers = false;
  void fields(Fields& f) {
    EnvironmentRules::fields(f);
    f("Disallow", disallow)("ForgetMembers", forgetsMembers);
  }
};

struct Member {
  Text id, subject, environment, role, createdBy, createdAt;
  bool isPending = false;
  void fields(Fields& f) {
    f("ID", id)("Subject", subject)("Environment", environment)("Role", role);
    f("Pending", isPending, "The provider's user or group has not been seen yet.");
    f("CreatedBy", createdBy)("CreatedAt", createdAt);
  }
};

struct NewMember {
  Text subject, environment, role;
  void fields(Fields& f) {
    f("Role", role).oneOf(roles).required()("Subject", subject).required();
    f("Environment", environment);
  }
};

struct AddedMember : Member, Revocation {
  std::optional<Text> effectiveRole;
  void fields(Fields& f) {
    Member::fields(f);
    Revocation::fields(f("EffectiveRole", effectiveRole, "With the user's other bindings."));
  }
};

struct Account {
  Text id, name, environment, role, createdAt;
  void fields(Fields& f) {
    f("ID", id)("Name", name)("Environment", environment)("Role", role)("CreatedAt", createdAt);
  }
};

struct NewAccount {
  Text name, environment, role;
  void fields(Fields& f) {
    f("Name", name).required()("Environment", environment)("Role", role).oneOf(roles).required();
  }
};

struct Credential {
  Text id, environment, expires, kind, user, createdBy, createdAt;
  void fields(Fields& f) {
    f("ID", id)("Environment", environment)("Expires", expires);
    f("Kind", kind).oneOf("certificate token");
    f("User", user)("CreatedBy", createdBy)("CreatedAt", createdAt);
  }
};

struct NewCredential {
  Text user, account, environment, validFor, csr;
  bool isToken = false;
  void fields(Fields& f) {
    f("User", user)("Account", account, "A service account, instead of `User`.");
    f("Environment", environment)("ValidFor", validFor, "The default is `90d`.");
    f("CSR", csr)("Token", isToken, "Requests a token instead of a certificate for `CSR`.");
  }
};

struct IssuedCredential : Credential {
  std::optional<Text> token, certificate, ca, host;
  void fields(Fields& f) {
    Credential::fields(f);
    f("Token", token)("Certificate", certificate)("CA", ca)("Host", host);
  }
};

struct Registry {
  Text id, environment, host, username, createdAt;
  void fields(Fields& f) {
    f("ID", id)("Environment", environment)("Host", host)("Username", username);
    f("CreatedAt", createdAt);
  }
};

struct NewRegistry {
  Text environment, host, username, password;
  void fields(Fields& f) {
    f("Environment", environment)("Host", host).required();
    f("Username", username).required()("Password", password).required();
  }
};

struct Grant {
  Text kind, id, subject, environment, role, createdBy, createdAt;
  void fields(Fields& f) {
    f("Kind", kind).oneOf("role credential invitation webhook")("ID", id)("Subject", subject);
    f("Environment", environment)("Role", role)("CreatedBy", createdBy)("CreatedAt", createdAt);
  }
};

struct RevokedGrants : Revocation {
  std::vector<Grant> revoked;
  void fields(Fields& f) { Revocation::fields(f("Revoked", revoked)); }
};

struct AuditEntry {
  uint64_t sequence = 0;
  Text time, node, decision, previous;
  std::optional<Text> request, user, credential, client, environment, route, action, target, reason;
  std::optional<int64_t> status, durationMs;
  std::optional<uint64_t> count;
  std::optional<TextMap> details;
  void fields(Fields& f) {
    f("Sequence", sequence)("Time", time)("Node", node)("Request", request)("User", user);
    f("Credential", credential)("Client", client)("Environment", environment)("Route", route);
    f("Action", action)("Target", target)("Decision", decision).oneOf("allowed finished denied");
    f("Reason", reason)("Status", status)("DurationMs", durationMs)("Count", count);
    f("Details", details)("Previous", previous, "The hash of the node's previous entry.");
  }
};

struct AuditChain {
  Text node;
  uint64_t entries = 0;
  Texts problems;
  void fields(Fields& f) { f("Node", node)("Entries", entries)("Problems", problems); }
};

struct AuditVerification {
  std::vector<AuditChain> nodes;
  Texts unreachable;
  bool isOk = false;
  void fields(Fields& f) { f("Nodes", nodes)("Unreachable", unreachable)("OK", isOk); }
};

}  // namespace api
