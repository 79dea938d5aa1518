#include "access/auth/model/directory.h"

#include <algorithm>

#include "base/digest.h"
#include "base/rfc3339.h"
#include "cluster/environment.h"

namespace auth {
namespace {

// Names a subject by what never changes. A provider's subject that is not pinned yet goes by its
// name, under a key that no user or group has.
std::string subjectKey(Subject::Kind kind, std::string_view provider, std::string_view id) {
  return std::string(nameOf(kind)).append(":").append(provider).append("/").append(id);
}

std::string subjectKey(const Subject& subject) {
  const bool isUnix =
      subject.kind == Subject::Kind::unixUser || subject.kind == Subject::Kind::unixGroup;
  if (isUnix) return subjectKey(subject.kind, "", subject.name);
  if (subject.pinned.empty())
    return "pending " + subjectKey(subject.kind, subject.provider, subject.name);
  return subjectKey(subject.kind, subject.provider, subject.pinned);
}

template <class T>
const T* byId(const Directory::ById<T>& all, std::string_view id) {
  const auto found = all.find(id);
  return found == all.end() ? nullptr : &found->second;
}

template <class T>
void replaceOrErase(Directory::ById<T>& all, const std::string& id, std::optional<T> object) {
  if (object) {
    all.insert_or_assign(id, std::move(*object));
  } else {
    all.erase(id);
  }
}

template <class T, class Matches>
const T* firstThat(const Directory::ById<T>& all, const Matches& matches) {
  for (const auto& [id, object] : all) {
    if (matches(object)) return &object;
  }
  return nullptr;
}

Environment builtInEnvironment() {
  return {std::string(cluster::defaultEnvironment), std::string(cluster::defaultEnvironment)};
}

template <class Roles>
Role roleAmong(const Roles& roles, const std::string& environment) {
  if (roles.contains("")) return Role::admin;
  const auto found = roles.find(environment);
  return found == roles.end() ? Role::none : found->second;
}

}  // namespace

void Directory::set(const std::string& id, std::optional<User> user) {
  replaceOrErase(users_, id, std::move(user));
  userRoles_.erase(id);
}

void Directory::set(const std::string& id, std::optional<Environment> environment) {
  if (!environment && id == cluster::defaultEnvironment) environment = builtInEnvironment();
  replaceOrErase(environments_, id, std::move(environment));
  userRoles_.clear();
}

void Directory::set(const std::string& id, std::optional<Binding> binding) {
  if (const Binding* former = byId(bindings_, id)) {
    const auto [first, last] = subjectBindings_.equal_range(subjectKey(former->subject));
    subjectBindings_.erase(
        std::find_if(first, last, [&](const auto& each) { return each.second == id; }));
  }
  if (binding) subjectBindings_.emplace(subjectKey(binding->subject), id);
  replaceOrErase(bindings_, id, std::move(binding));
  userRoles_.clear();
}

void Directory::set(const std::string& id, std::optional<IssuedCredential> credential) {
  if (const IssuedCredential* former = byId(credentials_, id)) tokens_.erase(former->tokenHash);
  if (credential && !credential->tokenHash.empty()) tokens_[credential->tokenHash] = id;
  replaceOrErase(credentials_, id, std::move(credential));
}

void Directory::set(const std::string& id, std::optional<Provider> provider) {
  replaceOrErase(providers_, id, std::move(provider));
  userRoles_.clear();
}

void Directory::set(const std::string& id, std::optional<Registry> registry) {
  replaceOrErase(registries_, id, std::move(registry));
}

void Directory::set(const std::string& id, std::optional<Revocation> revocation) {
  const Revocation* former = byId(revocations_, id);
  if (former && --revoked_[former->target] == 0) revoked_.erase(former->target);
  if (revocation) revoked_[revocation->target]++;
  replaceOrErase(revocations_, id, std::move(revocation));
  userRoles_.clear();
}

void Directory::clear() {
  users_.clear();
  environments_ = {{std::string(cluster::defaultEnvironment), builtInEnvironment()}};
  bindings_.clear();
  credentials_.clear();
  providers_.clear();
  registries_.clear();
  revocations_.clear();
  revoked_.clear();
  subjectBindings_.clear();
  tokens_.clear();
  userRoles_.clear();
}

bool Directory::isInUse() const {
  return !users_.empty() || !bindings_.empty() || !providers_.empty() || environments_.size() > 1;
}

bool Directory::isRemoved(const User& user) const {
  return isRevoked(user.id) || (!user.provider.empty() && !provider(user.provider)) ||
         (user.isServiceAccount() && !environment(user.accountOf));
}

bool Directory::isRemoved(const Binding& binding) const {
  const Subject& subject = binding.subject;
  const bool isLocalUser = subject.kind == Subject::Kind::user && subject.provider.empty();
  return isRevoked(binding.id) || (isLocalUser && !user(subject.pinned)) ||
         (!subject.provider.empty() && !provider(subject.provider)) ||
         (!binding.environment.empty() && !environment(binding.environment));
}

bool Directory::isLive(const IssuedCredential& credential, int64_t now) const {
  const User* owner = user(credential.user);
  return owner && owner->epoch == credential.epoch && !isDisabled(*owner) &&
         !isRevoked(credential.id) && now < credential.expires &&
         environment(credential.environment);
}

const User* Directory::user(std::string_view id) const {
  const User* found = byId(users_, id);
  return found && !isRemoved(*found) ? found : nullptr;
}

const User* Directory::userNamed(std::string_view provider, std::string_view name) const {
  // A provider can give a name to another person; the one who signed in last has it now.
  const User* found = nullptr;
  for (const auto& [id, each] : users_) {
    if (each.name != name || each.provider != provider || isRemoved(each)) continue;
    if (!found || each.signedIn > found->signedIn) found = &each;
  }
  return found;
}

const User* Directory::externalUser(std::string_view provider, std::string_view externalId) const {
  return firstThat(users_, [&](const User& each) {
    return each.externalId == externalId && each.provider == provider && !isRemoved(each);
  });
}

const User* Directory::findUser(std::string_view reference) const {
  if (const User* found = user(reference)) return found;
  const size_t slash = reference.find('/');
  if (slash == reference.npos) return userNamed("", reference);
  const Provider* from = provider(reference.substr(0, slash));
  return from ? userNamed(from->id, reference.substr(slash + 1)) : nullptr;
}

const Environment* Directory::environment(std::string_view reference) const {
  if (const Environment* found = byId(environments_, reference))
    return isRevoked(found->id) ? nullptr : found;
  return firstThat(environments_, [&](const Environment& each) {
    return each.name == reference && !isRevoked(each.id);
  });
}

const Provider* Directory::provider(std::string_view reference) const {
  if (const Provider* found = byId(providers_, reference))
    return isRevoked(found->id) ? nullptr : found;
  return firstThat(providers_, [&](const Provider& each) {
    return each.name == reference && !isRevoked(each.id);
  });
}

Credential Directory::tokenCredential(std::string_view token) const {
  const auto id = tokens_.find(base::sha256(token));
  if (id == tokens_.end()) return {};
  const IssuedCredential& issued = credentials_.at(id->second);
  return {.kind = Credential::Kind::token,
          .id = issued.id,
          .user = issued.user,
          .epoch = issued.epoch,
          .environment = issued.environment,
          .expires = issued.expires};
}

std::string Directory::displayName(const User& user) const {
  const Provider* from = byId(providers_, user.provider);
  return from ? from->name + "/" + user.name : user.name;
}

std::string Directory::displayName(const Subject& subject) const {
  const Provider* from = byId(providers_, subject.provider);
  return std::string(nameOf(subject.kind)) + ":" + (from ? from->name + "/" : "") + subject.name;
}

std::vector<const Binding*> Directory::bindingsOf(const Subject& subject) const {
  std::vector<const Binding*> found;
  for (auto [each, last] = subjectBindings_.equal_range(subjectKey(subject)); each != last;
       ++each) {
    const Binding& binding = bindings_.at(each->second);
    if (!isRemoved(binding)) found.push_back(&binding);
  }
  return found;
}

std::string Directory::whyInvalid(const Credential& credential, int64_t now) const {
  using Kind = Credential::Kind;
  switch (credential.kind) {
    case Kind::none:
      return "the request has no valid credential; sign in, or send a token as \"Authorization: "
             "Bearer\"";
    case Kind::socket:
    case Kind::unixAccount:
      return {};
    case Kind::plainTcp:
      if (bindings_.empty()) return {};
      return "plain-tcp:// identifies nobody, and this cluster has role bindings; use a unix "
             "socket "
             "or tcp://, and remove the listener";
    case Kind::adminCertificate:
      if (!isRevoked(credential.id)) return {};
      return "this certificate was revoked; ask an admin for a new one";
    case Kind::certificate:
    case Kind::session:
    case Kind::token:
      break;
  }
  const User* owner = user(credential.user);
  auto refusal = [&](const std::string& cause) {
    const bool canSignIn = owner && !owner->isServiceAccount();
    return "this " + std::string(nameOf(credential.kind)) + " " + cause +
           (!canSignIn                         ? "; ask an admin or an owner for a new one"
            : credential.kind == Kind::session ? "; sign in again"
                                               : "; run \"docker drover login\" again");
  };
  if (!owner) return refusal("was revoked, because its user was removed");
  if (isDisabled(*owner))
    return "the user " + displayName(*owner) + " is disabled, and this " +
           std::string(nameOf(credential.kind)) + " was revoked; ask an admin";
  if (credential.epoch != owner->epoch || isRevoked(credential.id)) return refusal("was revoked");
  if (now >= credential.expires) return refusal("expired at " + base::timeText(credential.expires));
  return {};
}

void Directory::addRoles(const std::string& subjectKey, Roles& roles) const {
  for (auto [each, last] = subjectBindings_.equal_range(subjectKey); each != last; ++each) {
    const Binding& binding = bindings_.at(each->second);
    if (isRemoved(binding)) continue;
    Role& role = roles[binding.environment];
    role = std::max(role, binding.role);
  }
}

const Directory::Roles& Directory::rolesOf(const User& user) const {
  // Only a stored user is cached; a caller can also ask about one that it has changed or made up.
  const bool isStored = byId(users_, user.id) == &user;
  const auto [entry, isNew] = userRoles_.try_emplace(isStored ? user.id : "");
  Roles& roles = entry->second;
  if (isStored && !isNew) return roles;
  roles.clear();
  addRoles(subjectKey(Subject::Kind::user, user.provider,
                      user.provider.empty() ? user.id : user.externalId),
           roles);
  for (const Group& group : user.groups)
    addRoles(subjectKey(Subject::Kind::group, user.provider, group.id), roles);
  return roles;
}

Role Directory::roleOf(const User& user, const std::string& environment) const {
  const Role role = roleAmong(rolesOf(user), environment);
  if (!user.isServiceAccount()) return role;
  return environment == user.accountOf ? std::min(role, Role::member) : Role::none;
}

Role Directory::roleOf(const Credential& credential, const std::string& environment) const {
  using Kind = Credential::Kind;
  if (credential.kind == Kind::socket || credential.kind == Kind::plainTcp ||
      credential.kind == Kind::adminCertificate)
    return Role::admin;
  if (credential.kind == Kind::unixAccount) {
    Roles roles;
    addRoles(subjectKey(Subject::Kind::unixUser, "", credential.name), roles);
    for (const std::string& group : credential.groups)
      addRoles(subjectKey(Subject::Kind::unixGroup, "", group), roles);
    return roleAmong(roles, environment);
  }
  const User* owner = user(credential.user);
  const Role role = owner ? roleOf(*owner, environment) : Role::none;
  const bool isForAnother =
      !credential.environment.empty() && credential.environment != environment;
  return isForAnother && role != Role::admin ? Role::none : role;
}

}  // namespace auth
