#include "access/auth/model/credential.h"

#include <algorithm>
#include <iterator>

#include "base/json.h"

namespace auth {
namespace {

constexpr std::string_view credentialKinds[] = {
    "none",        "socket",  "plain-tcp", "admin-certificate",
    "certificate", "session", "token",     "unix-account"};
constexpr std::string_view uriScheme = "drover:";

}  // namespace

std::string_view nameOf(Credential::Kind kind) {
  return credentialKinds[static_cast<size_t>(kind)];
}

std::string encode(const Credential& credential) {
  base::JsonWriter json;
  json.object().member("Kind", nameOf(credential.kind));
  const std::pair<const char*, const std::string&> texts[] = {
      {"ID", credential.id},
      {"Name", credential.name},
      {"User", credential.user},
      {"Epoch", credential.epoch},
      {"Environment", credential.environment}};
  for (const auto& [name, text] : texts) {
    if (!text.empty()) json.member(name, text);
  }
  if (!credential.groups.empty()) json.members("Groups", credential.groups);
  return json.member("Expires", credential.expires).endObject().text();
}

std::optional<Credential> decodeCredential(std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  const auto* kind = std::ranges::find(credentialKinds, base::text(json, "Kind"));
  if (kind == std::end(credentialKinds) || !base::child(json, "Expires").IsInt64())
    return std::nullopt;
  Credential credential;
  credential.kind = static_cast<Credential::Kind>(kind - std::begin(credentialKinds));
  credential.id = base::text(json, "ID");
  credential.name = base::text(json, "Name");
  credential.user = base::text(json, "User");
  credential.epoch = base::text(json, "Epoch");
  credential.environment = base::text(json, "Environment");
  credential.expires = json["Expires"].GetInt64();
  credential.groups = base::texts(json, "Groups");
  return credential;
}

std::string certificateUri(const Credential& credential) {
  return std::string(uriScheme) + credential.user + "/" + credential.environment + "/" +
         credential.epoch;
}

std::optional<Credential> parseCertificateUri(std::string_view uri) {
  if (!uri.starts_with(uriScheme) || std::ranges::count(uri, '/') != 2) return std::nullopt;
  uri.remove_prefix(uriScheme.size());
  Credential credential{Credential::Kind::certificate};
  for (std::string* part : {&credential.user, &credential.environment, &credential.epoch}) {
    *part = uri.substr(0, uri.find('/'));
    if (part->empty()) return std::nullopt;
    uri.remove_prefix(std::min(uri.size(), part->size() + 1));
  }
  return credential;
}

}  // namespace auth
