#include "access/auth/model/objects.h"

#include <algorithm>

#include "base/json.h"
#include "cluster/environment.h"

namespace auth {
namespace {

using Stored = cluster::ObjectVersion;

constexpr std::string_view subjectKinds[] = {"user", "group", "unix", "unix-group"};

// Reads the members of one stored object.
struct StoredFields {
  explicit StoredFields(const Stored& stored) : json(base::parseJson(stored.value)) {}
  std::string text(const char* name) const { return std::string(base::text(json, name)); }
  int64_t time(const char* name) const { return static_cast<int64_t>(base::number(json, name)); }

  rapidjson::Document json;
};

std::optional<User> decodeUser(std::string_view id, const Stored& stored) {
  const StoredFields in(stored);
  User user{std::string(id), in.text("Name"), in.text("Provider"), in.text("ExternalID")};
  for (const rapidjson::Value& group : base::elements(in.json, "Groups"))
    user.groups.push_back(
        {std::string(base::text(group, "ID")), std::string(base::text(group, "Name"))});
  user.epoch = in.text("Epoch");
  user.passwordHash = in.text("PasswordHash");
  user.accountOf = in.text("AccountOf");
  user.created = in.time("Created");
  user.signedIn = in.time("SignedIn");
  user.formerNames = base::texts(in.json, "FormerNames");
  if (user.name.empty() || user.epoch.empty()) return std::nullopt;
  return user;
}

std::string encodeUser(const User& user) {
  base::JsonWriter json;
  json.object().member("Name", user.name).member("Provider", user.provider);
  json.member("ExternalID", user.externalId).list("Groups");
  for (const Group& group : user.groups)
    json.object().member("ID", group.id).member("Name", group.name).endObject();
  json.endList().member("Epoch", user.epoch).member("PasswordHash", user.passwordHash);
  json.member("AccountOf", user.accountOf).member("Created", user.created);
  if (!user.formerNames.empty()) json.members("FormerNames", user.formerNames);
  return json.member("SignedIn", user.signedIn).endObject().text();
}

std::optional<Environment> decodeEnvironment(std::string_view id, const Stored& stored) {
  const StoredFields in(stored);
  Environment environment{std::string(id), in.text("Name"), base::texts(in.json, "Allow")};
  const rapidjson::Value& limits = base::child(in.json, "Limits");
  for (const auto& [name, member] : limitNames) {
    if (base::member(limits, name)) environment.limits.*member = base::number(limits, name);
  }
  environment.requiresMajority = base::isTrue(in.json, "RequireMajority");
  environment.created = in.time("Created");
  environment.hadMembers = base::isTrue(in.json, "HadMembers");
  if (environment.name.empty()) return std::nullopt;
  return environment;
}

std::string encodeEnvironment(const Environment& environment) {
  base::JsonWriter json;
  json.object().member("Name", environment.name).members("Allow", environment.exceptions);
  json.object("Limits");
  for (const auto& [name, member] : limitNames) json.member(name, environment.limits.*member);
  json.endObject().member("RequireMajority", environment.requiresMajority);
  if (environment.hadMembers) json.member("HadMembers", true);
  return json.member("Created", environment.created).endObject().text();
}

std::optional<Binding> decodeBinding(std::string_view id, const Stored& stored) {
  const StoredFields in(stored);
  const std::optional<Subject::Kind> kind = parseSubjectKind(in.text("Kind"));
  const std::optional<Role> role = parseRole(in.text("Role"));
  if (!kind || !role || (*role == Role::admin) != in.text("Environment").empty())
    return std::nullopt;
  Subject subject{*kind, in.text("Provider"), in.text("Name"), in.text("Pinned")};
  return Binding{std::string(id),      std::move(subject), in.text("Environment"),          *role,
                 in.text("CreatedBy"), in.time("Created"), base::texts(in.json, "Sponsors")};
}

std::string encodeBinding(const Binding& binding) {
  const Subject& subject = binding.subject;
  base::JsonWriter json;
  json.object().member("Kind", nameOf(subject.kind)).member("Provider", subject.provider);
  json.member("Name", subject.name).member("Pinned", subject.pinned);
  json.member("Environment", binding.environment).member("Role", nameOf(binding.role));
  json.member("CreatedBy", binding.createdBy).member("Created", binding.created);
  if (!binding.sponsors.empty()) json.members("Sponsors", binding.sponsors);
  return json.endObject().text();
}

std::optional<IssuedCredential> decodeIssued(std::string_view id, const Stored& stored) {
  const StoredFields in(stored);
  if (in.text("User").empty() || in.text("Environment").empty() || in.time("Expires") == 0)
    return std::nullopt;
  return IssuedCredential{
      std::string(id),        in.text("User"),      in.text("Epoch"),
      in.text("Environment"), in.text("TokenHash"), in.text("CreatedBy"),
      in.time("Created"),     in.time("Expires"),   base::texts(in.json, "Sponsors")};
}

std::string encodeIssued(const IssuedCredential& credential) {
  base::JsonWriter json;
  json.object().member("User", credential.user).member("Epoch", credential.epoch);
  json.member("Environment", credential.environment).member("TokenHash", credential.tokenHash);
  json.member("CreatedBy", credential.createdBy).member("Created", credential.created);
  if (!credential.sponsors.empty()) json.members("Sponsors", credential.sponsors);
  return json.member("Expires", credential.expires).endObject().text();
}

std::optional<Provider> decodeProvider(std::string_view id, const Stored& stored) {
  const StoredFields in(stored);
  if (in.text("Name").empty()) return std::nullopt;
  return Provider{std::string(id), in.text("Name"), in.text("Type"), in.text("Settings"),
                  in.time("Created")};
}

std::string encodeProvider(const Provider& provider) {
  base::JsonWriter json;
  json.object().member("Name", provider.name).member("Type", provider.type);
  json.member("Settings", provider.settings).member("Created", provider.created);
  return json.endObject().text();
}

std::optional<Registry> decodeRegistry(std::string_view id, const Stored& stored) {
  const StoredFields in(stored);
  if (in.text("Host").empty()) return std::nullopt;
  return Registry{std::string(id),     in.text("Environment"), in.text("Host"),
                  in.text("Username"), in.text("Password"),    in.time("Created")};
}

std::string encodeRegistry(const Registry& registry) {
  base::JsonWriter json;
  json.object().member("Environment", registry.environment).member("Host", registry.host);
  json.member("Username", registry.username).member("Password", registry.password);
  return json.member("Created", registry.created).endObject().text();
}

std::optional<Revocation> decodeRevocation(std::string_view id, const Stored& stored) {
  const StoredFields in(stored);
  if (in.text("Target").empty()) return std::nullopt;
  return Revocation{std::string(id), in.text("Target"), in.text("By"), in.time("Created"),
                    in.time("Expires")};
}

std::string encodeRevocation(const Revocation& revocation) {
  base::JsonWriter json;
  json.object().member("Target", revocation.target).member("By", revocation.by);
  json.member("Created", revocation.created).member("Expires", revocation.expires);
  return json.endObject().text();
}

}  // namespace

const catalog::ObjectKind<User> userKind{"access/user/", decodeUser, encodeUser, true};
const catalog::ObjectKind<Environment> environmentKind{cluster::environmentObjects,
                                                       decodeEnvironment, encodeEnvironment};
const catalog::ObjectKind<Binding> bindingKind{"access/binding/", decodeBinding, encodeBinding};
const catalog::ObjectKind<IssuedCredential> credentialKind{"access/credential/", decodeIssued,
                                                           encodeIssued, true};
const catalog::ObjectKind<Provider> providerKind{"access/provider/", decodeProvider, encodeProvider,
                                                 true};
const catalog::ObjectKind<Registry> registryKind{"access/registry/", decodeRegistry, encodeRegistry,
                                                 true};
const catalog::ObjectKind<Revocation> revocationKind{cluster::revocationObjects, decodeRevocation,
                                                     encodeRevocation};
const catalog::ObjectKind<Revocation> signOutKind{"access/signed-out/", decodeRevocation,
                                                  encodeRevocation};

std::string_view nameOf(Subject::Kind kind) {
  return subjectKinds[static_cast<size_t>(kind)];
}

std::optional<Subject::Kind> parseSubjectKind(std::string_view name) {
  const auto* found = std::ranges::find(subjectKinds, name);
  if (found == std::end(subjectKinds)) return std::nullopt;
  return static_cast<Subject::Kind>(found - std::begin(subjectKinds));
}

bool isName(std::string_view text) {
  constexpr std::string_view punctuation = "._-";
  auto isAllowed = [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || punctuation.contains(c);
  };
  return !text.empty() && text.size() <= 63 && !punctuation.contains(text[0]) &&
         std::ranges::all_of(text, isAllowed);
}

}  // namespace auth
