#pragma once

// This node's copy of the users, environments, role bindings and revocations, indexed for the
// decision that every request needs. Pure.

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "access/auth/model/credential.h"
#include "access/auth/model/objects.h"

namespace auth {

// Pointers and references that it returns are valid until the next change.
class Directory {
 public:
  template <class T>
  using ById = std::map<std::string, T, std::less<>>;

  Directory() { clear(); }

  // Each of these replaces the object with that ID, or removes it.
  void set(const std::string& id, std::optional<User> user);
  void set(const std::string& id, std::optional<Environment> environment);
  void set(const std::string& id, std::optional<Binding> binding);
  void set(const std::string& id, std::optional<IssuedCredential> credential);
  void set(const std::string& id, std::optional<Provider> provider);
  void set(const std::string& id, std::optional<Registry> registry);
  void set(const std::string& id, std::optional<Revocation> revocation);
  // Leaves only the environment "default".
  void clear();

  // These include objects that are revoked but not yet collected; see isRevoked().
  const ById<User>& users() const { return users_; }
  const ById<Environment>& environments() const { return environments_; }
  const ById<Binding>& bindings() const { return bindings_; }
  const ById<IssuedCredential>& credentials() const { return credentials_; }
  const ById<Provider>& providers() const { return providers_; }
  const ById<Registry>& registries() const { return registries_; }
  const ById<Revocation>& revocations() const { return revocations_; }

  // Returns whether the cluster has a user, a role binding, a provider or a second environment.
  bool isInUse() const;
  bool isRevoked(const std::string& target) const { return revoked_.contains(target); }
  // Returns whether the user or its provider is revoked or missing.
  bool isRemoved(const User& user) const;
  bool isDisabled(const User& user) const { return isRevoked(user.epoch); }
  // Returns whether the binding is revoked, or names something that was removed.
  bool isRemoved(const Binding& binding) const;
  // Returns whether a stored credential can still be used.
  bool isLive(const IssuedCredential& credential, int64_t now) const;

  // These return nullptr for an object that is missing or removed. `provider` is an ID, or empty.
  const User* user(std::string_view id) const;
  const User* userNamed(std::string_view provider, std::string_view name) const;
  const User* externalUser(std::string_view provider, std::string_view externalId) const;
  // By ID, NAME or PROVIDER/NAME.
  const User* findUser(std::string_view reference) const;
  // By ID or name.
  const Environment* environment(std::string_view reference) const;
  const Provider* provider(std::string_view reference) const;
  // Returns Kind::none for an unknown token.
  Credential tokenCredential(std::string_view token) const;

  // NAME or PROVIDER/NAME.
  std::string displayName(const User& user) const;
  // As in `member add`: user:anna, group:github/acme.
  std::string displayName(const Subject& subject) const;

  // Returns the bindings of exactly this subject that are not removed.
  std::vector<const Binding*> bindingsOf(const Subject& subject) const;

  // Returns why the credential is not valid at this time, or an empty string.
  std::string whyInvalid(const Credential& credential, int64_t now) const;
  // Returns the highest role that a valid credential has in the environment with this ID.
  Role roleOf(const Credential& credential, const std::string& environment) const;
  Role roleOf(const User& user, const std::string& environment) const;

 private:
  using Roles = std::map<std::string, Role, std::less<>>;  // by environment; "" for admin

  const Roles& rolesOf(const User& user) const;
  void addRoles(const std::string& subjectKey, Roles& roles) const;

  ById<User> users_;
  ById<Environment> environments_;
  ById<Binding> bindings_;
  ById<IssuedCredential> credentials_;
  ById<Provider> providers_;
  ById<Registry> registries_;
  ById<Revocation> revocations_;

  std::unordered_map<std::string, size_t> revoked_;                    // revocations, by target
  std::unordered_multimap<std::string, std::string> subjectBindings_;  // IDs, by subject
  std::unordered_map<std::string, std::string> tokens_;                // IDs, by hash
  mutable std::unordered_map<std::string, Roles> userRoles_;           // emptied at each change
};

}  // namespace auth
