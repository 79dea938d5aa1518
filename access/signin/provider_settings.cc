#include "access/signin/provider_settings.h"

#include <algorithm>
#include <vector>

#include "base/api_error.h"
#include "base/duration.h"
#include "base/spelling.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/utf8.h"
#include "base/yaml.h"

namespace signin {
namespace {

struct ProviderKey {
  std::string_view type, name;
  bool isRequired = false;
  std::string_view fallback = {};
};

constexpr std::string_view publicGitHub = "https://github.com";

constexpr ProviderKey providerKeys[] = {
    {"oidc", "issuer", true},
    {"oidc", "client_id", true},
    {"oidc", "client_secret", true},
    {"oidc", "scopes", false, "openid profile email"},
    {"oidc", "groups_claim", false, "groups"},
    {"oidc", "ca"},
    {"github", "client_id", true},
    {"github", "client_secret", true},
    {"github", "url", false, publicGitHub},
    {"github", "api_url"},
    {"github", "ca"},
    {"ldap", "url", true},
    {"ldap", "ca"},
    {"ldap", "bind_dn"},
    {"ldap", "bind_password"},
    {"ldap", "user_base", true},
    {"ldap", "user_filter"},
    {"ldap", "group_base"},
    {"ldap", "flavor", false, "openldap"},
    {"ldap", "recheck_interval", false, "5m"},
};

constexpr size_t maxSettingBytes = 2048, maxCaBytes = size_t{64} * 1024;

[[noreturn]] void refuseKey(std::string_view key, std::string_view problem) {
  throw base::ApiError(400, std::string(key).append(": ").append(problem));
}

void appendWord(std::string& words, std::string_view word, std::string_view separator) {
  words.append(words.empty() ? "" : separator).append(word);
}

std::string valueOf(const ProviderSettings& settings, const char* key) {
  const auto found = settings.find(key);
  return found == settings.end() ? "" : found->second;
}

void checkKeys(std::string_view type, const ProviderSettings& settings) {
  std::vector<std::string> known;
  std::string all, missing;
  for (const ProviderKey& key : providerKeys) {
    if (key.type != type) continue;
    known.emplace_back(key.name);
    appendWord(all, key.name, ", ");
    if (key.isRequired && !settings.contains(known.back())) appendWord(missing, key.name, ", ");
  }
  if (known.empty()) refuseKey("type", "must be oidc, github or ldap");
  const auto unknown = std::ranges::find_if(
      settings, [&](const auto& each) { return !std::ranges::contains(known, each.first); });
  if (unknown != settings.end()) {
    // A line that lacks the space after its colon can turn a secret into a part of the key.
    const std::string key = unknown->first.substr(0, unknown->first.find_first_of(":= "));
    const std::string meant = base::nearest(base::lowered(key), known);
    refuseKey(base::textPrefix(key.substr(0, 40)),
              "unknown key; " + (meant.empty() ? "the keys of " + std::string(type) + " are " + all
                                               : "did you mean " + meant + "?"));
  }
  if (!missing.empty()) refuseKey(missing, "required for the type " + std::string(type));
}

void checkValue(const std::string& key, const std::string& value) {
  const size_t limit = key == "ca" ? maxCaBytes : maxSettingBytes;
  if (value.size() > limit) refuseKey(key, "longer than " + std::to_string(limit) + " bytes");
  if (!base::isText(value)) refuseKey(key, "must be text in UTF-8");
  if (key != "ca" && value.find_first_of("\r\n") != value.npos) refuseKey(key, "must be one line");
  if (key == "ca" && !value.contains("-----BEGIN CERTIFICATE-----\n"))
    refuseKey(key, "must be certificates in PEM, not a path; write \"ca: |\" and indent them");
  if (key == "ca" && value.contains("PRIVATE KEY"))
    refuseKey(key, "must not contain a private key");
}

bool isUrl(std::string_view url, std::string_view scheme, std::string_view forbidden) {
  return url.starts_with(scheme) && url.size() > scheme.size() && url[scheme.size()] != '/' &&
         url.find_first_of(forbidden, scheme.size()) == url.npos;
}

void checkHttpsUrl(const ProviderSettings& settings, const char* key) {
  if (!isUrl(valueOf(settings, key), "https://", " \t?#@"))
    refuseKey(key, "must be a URL that starts with https:// and has no user and no query");
}

void dropFinalSlashes(std::string& url) {
  url.erase(url.find_last_not_of('/') + 1);
}

void completeOidc(ProviderSettings& settings) {
  checkHttpsUrl(settings, "issuer");
  if (settings["issuer"].ends_with("/.well-known/openid-configuration"))
    refuseKey("issuer", "leave out /.well-known/openid-configuration");
  std::string scopes = "openid";
  const std::string& given = settings["scopes"];
  for (size_t at = 0; at < given.size();) {
    const size_t end = std::min(given.find_first_of(" ,\t", at), given.size());
    const std::string scope = given.substr(at, end - at);
    if (!scope.empty() && scope != "openid") appendWord(scopes, scope, " ");
    at = end + 1;
  }
  settings["scopes"] = scopes;
}

void completeGitHub(ProviderSettings& settings) {
  std::string& url = settings["url"];
  dropFinalSlashes(url);
  settings.emplace("api_url", url == publicGitHub ? "https://api.github.com" : url + "/api/v3");
  dropFinalSlashes(settings["api_url"]);
  checkHttpsUrl(settings, "url");
  checkHttpsUrl(settings, "api_url");
}

void completeLdap(ProviderSettings& settings) {
  std::string& url = settings["url"];
  dropFinalSlashes(url);
  if (!isUrl(url, "ldaps://", " \t,/?@") && !isUrl(url, "ldap://", " \t,/?@"))
    refuseKey("url", "must be ldaps://HOST[:PORT], or ldap://HOST[:PORT] for StartTLS");
  if (settings.contains("bind_dn") != settings.contains("bind_password"))
    refuseKey("bind_dn, bind_password", "give both, or neither to search anonymously");
  std::string& flavor = settings["flavor"];
  flavor = base::lowered(flavor);
  if (flavor != "openldap" && flavor != "ad") refuseKey("flavor", "must be openldap or ad");

  settings.emplace("user_filter", flavor == "ad"
                                      ? "(&(objectCategory=person)(sAMAccountName={user}))"
                                      : "(uid={user})");
  std::string& filter = settings["user_filter"];
  if (!filter.starts_with('(')) filter = "(" + filter + ")";
  if (!filter.contains("{user}"))
    refuseKey("user_filter", "must contain {user}, as in (uid={user})");
  if (std::ranges::count(filter, '(') != std::ranges::count(filter, ')'))
    refuseKey("user_filter", "its parentheses do not match");
  const auto interval = recheckIntervalOf(settings);
  if (interval < std::chrono::seconds(1) || interval > std::chrono::hours(12))
    refuseKey("recheck_interval", "must be a duration from 1s to 12h");
}

}  // namespace

ProviderSettings readProviderFile(std::string_view text) {
  text = base::utf8Text(text, "the provider file");
  if (const rapidjson::Document json = base::parseJson(text); json.IsObject())
    return readProviderSettings(json);
  const base::YamlFile file = base::parseYaml(text, "provider file");
  if (!file.problems.empty()) throw base::ApiError(400, file.problems.front());
  ProviderSettings settings;
  for (const base::YamlEntry& entry : file.entries) {
    if (entry.isMapping || (entry.isList && entry.key != "scopes"))
      refuseKey(entry.key, "must be one value; quote it if it starts with [ or {");
    std::string& value = settings[entry.key];
    for (const base::YamlValue& each : entry.values) {
      if (!each.isNull) appendWord(value, each.text, " ");
    }
  }
  return settings;
}

ProviderSettings readProviderSettings(const rapidjson::Value& object) {
  if (!object.IsObject()) refuseKey("Settings", "must be an object");
  ProviderSettings settings;
  for (const auto& member : object.GetObject()) {
    const std::string key(base::asText(member.name));
    if (settings.contains(key)) refuseKey(key, "given twice");
    std::string& value = settings[key];
    if (member.value.IsString()) {
      value = base::asText(member.value);
    } else if (member.value.IsUint64()) {
      value = std::to_string(member.value.GetUint64());
    } else if (member.value.IsArray() && key == "scopes") {
      for (const rapidjson::Value& each : base::elements(member.value)) {
        if (!each.IsString()) refuseKey(key, "must be a list of strings");
        appendWord(value, base::asText(each), " ");
      }
    } else if (!member.value.IsNull()) {
      refuseKey(key, "must be a string");
    }
  }
  return settings;
}

ProviderSettings completeSettings(std::string_view type, ProviderSettings settings,
                                  const ProviderSettings& earlier) {
  for (auto& [key, value] : settings) {
    if (key == "ca") std::erase(value, '\r');
    value.erase(value.find_last_not_of("\r\n") + 1);  // a block scalar ends with one
    if (!isSecret(key)) value = std::string(base::trimmed(value));
  }
  std::erase_if(settings, [](const auto& each) {
    return each.second.empty() &&
           std::ranges::contains(providerKeys, each.first, &ProviderKey::name);
  });
  if (earlier.contains("client_secret")) settings.insert(*earlier.find("client_secret"));
  if (earlier.contains("bind_password") && settings.contains("bind_dn"))
    settings.insert(*earlier.find("bind_password"));
  checkKeys(type, settings);
  for (const ProviderKey& key : providerKeys) {
    if (key.type == type && !key.fallback.empty()) settings.emplace(key.name, key.fallback);
  }
  if (type == "oidc") completeOidc(settings);
  if (type == "github") completeGitHub(settings);
  if (type == "ldap") completeLdap(settings);
  for (const auto& [key, value] : settings) checkValue(key, value);
  return settings;
}

bool isSecret(std::string_view key) {
  return key == "client_secret" || key == "bind_password";
}

bool isSameAuthority(const ProviderSettings& before, const ProviderSettings& after) {
  const auto isSame = [&](const char* key) { return valueOf(before, key) == valueOf(after, key); };
  return isSame("issuer") && isSame("api_url") && isSame("flavor");
}

std::chrono::milliseconds recheckIntervalOf(const ProviderSettings& settings) {
  return base::parseLongDuration(valueOf(settings, "recheck_interval"))
      .value_or(std::chrono::milliseconds(0));
}

}  // namespace signin
