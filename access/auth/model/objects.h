#pragma once

// The stored objects of access control. They belong to the whole cluster, and all times in them are
// seconds since 1970. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "access/auth/model/roles.h"
#include "cluster/catalog/object_kind.h"
#include "cluster/catalog/restrictions.h"
#include "cluster/environment_keys.h"

namespace auth {

// A group at a sign-in provider.
struct Group {
  std::string id;  // stays the same when the group is renamed
  std::string name;

  bool operator==(const Group&) const = default;
};

struct User {
  std::string id;
  std::string name;           // unique among the users of one provider
  std::string provider = {};  // its ID; empty for a local user and a service account
  std::string externalId = {};
  std::vector<Group> groups = {};
  // A random value that all current credentials carry. Revoking it disables the user.
  std::string epoch = {};
  std::string passwordHash = {};
  std::string accountOf = {};  // for a service account, the ID of its environment
  int64_t created = 0;
  int64_t signedIn = 0;                       // when the groups were last stored
  std::vector<std::string> formerNames = {};  // at the provider

  bool isServiceAccount() const { return !accountOf.empty(); }
};

struct Environment {
  std::string id;
  std::string name;
  std::vector<std::string> exceptions = {};
  catalog::Limits limits = {};
  bool requiresMajority = false;
  int64_t created = 0;
  // Their tags and route labels outlast members and owners, so the rules against them do too.
  bool hadMembers = false;
};

inline constexpr std::pair<const char*, uint64_t catalog::Limits::*> limitNames[] = {
    {"containers", &catalog::Limits::containers},
    {"networks", &catalog::Limits::networks},
    {"services", &catalog::Limits::services},
    {"objects", &catalog::Limits::objects},
    {"data", &catalog::Limits::data}};

struct Subject {
  enum class Kind { user, group, unixUser, unixGroup };

  Kind kind = Kind::user;
  std::string provider = {};  // its ID; empty for a local user and for unix accounts
  std::string name = {};
  // The ID of a local user, or the provider's ID of its user or group. A binding for a provider's
  // subject grants nothing until a sign-in has matched the name and pinned the ID.
  std::string pinned = {};
};

// "user", "group", "unix" or "unix-group".
std::string_view nameOf(Subject::Kind kind);
std::optional<Subject::Kind> parseSubjectKind(std::string_view name);

// Gives a subject one role in one environment.
struct Binding {
  std::string id;
  Subject subject = {};
  std::string environment = {};  // its ID; empty for the role admin
  Role role = Role::none;
  std::string createdBy = {};
  int64_t created = 0;
  std::vector<std::string> sponsors = {};  // see sponsorsOf()
};

// A credential from `credential create`. Those from a sign-in are not stored.
struct IssuedCredential {
  std::string id;  // of a certificate, its serial number
  std::string user = {}, epoch = {}, environment = {};
  std::string tokenHash = {};  // SHA-256; empty for a certificate
  std::string createdBy = {};
  int64_t created = 0, expires = 0;
  std::vector<std::string> sponsors = {};  // see sponsorsOf()
};

struct Provider {
  std::string id;
  std::string name = {};
  std::string type = {};      // oidc, github or ldap
  std::string settings = {};  // a JSON object, with secrets
  int64_t created = 0;
};

struct Registry {
  std::string id;
  std::string environment = {}, host = {}, username = {}, password = {};
  int64_t created = 0;
};

// Ends a credential, a role binding, an invitation or any other object here for good, or a user's
// epoch.
struct Revocation {
  std::string id;
  std::string target = {};  // the ID, the epoch, or the fingerprint of an admin certificate
  std::string by = {};      // the name of the principal
  int64_t created = 0;
  int64_t expires = 0;  // of the target; 0 if the target is a stored object or an epoch
};

extern const catalog::ObjectKind<User> userKind;
extern const catalog::ObjectKind<Environment> environmentKind;
extern const catalog::ObjectKind<Binding> bindingKind;
extern const catalog::ObjectKind<IssuedCredential> credentialKind;
extern const catalog::ObjectKind<Provider> providerKind;
extern const catalog::ObjectKind<Registry> registryKind;
// By an admin or an owner, and by users for their own credentials.
extern const catalog::ObjectKind<Revocation> revocationKind, signOutKind;

// Followed by an invitation's ID. The folder signin/ owns these objects.
inline constexpr std::string_view invitationObjects = "access/invitation/";

// Returns the prefix of the keys of the objects of an environment other than the default one.
// Unlike cluster::keyPrefixOf, it is never empty, so erasing by it cannot erase all objects.
inline std::string objectPrefix(const std::string& environment) {
  return std::string(cluster::environmentKeys) + environment + "/";
}

// Returns whether the text can name a local user, an environment or a provider.
bool isName(std::string_view text);
inline constexpr std::string_view nameRule =
    "a name must have 1 to 63 lower case letters, digits, dots, dashes and underscores, and start "
    "with a letter or a digit";

}  // namespace auth
