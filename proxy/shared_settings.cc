#include "proxy/shared_settings.h"

#include <algorithm>
#include <set>

#include "access/auth/settings.h"
#include "base/api_error.h"
#include "base/json.h"
#include "proxy/listen_url.h"

namespace proxy {
namespace {

// A provider's sign-in needs its restored credentials, and the address of its callback.
bool restoresProviders(const storage::SettingsRestore& restore, const api::TextMap& present) {
  const auto saved = restore.saved.find("web_url"), own = present.find("web_url");
  return restore.takesOver && !restore.keepsOwnUsers &&
         (own == present.end() || (saved != restore.saved.end() && *saved == *own));
}

// Returns why a restore leaves out a setting that this cluster has not set, or an empty string.
std::string whyNotRestored(const std::string& name, const std::string& value,
                           const storage::SettingsRestore& restore, const api::TextMap& present) {
  if (restore.hasWorkloads) {
    // Without it, the restored ports would be open to everyone.
    if (name == "publish_allow" && !value.empty())
      throw base::ApiError(409, "the backup has the setting publish_allow=" + value +
                                    ", which would also close the ports that this cluster "
                                    "publishes; set it with \"docker drover config set\", and run "
                                    "the command again. The value 0.0.0.0/0,::/0 leaves all ports "
                                    "open to everyone, including the restored ones");
    return "it would also apply to this cluster's own workloads, so set it with \"docker drover "
           "config set\" if you want that";
  }
  if (name == "local_passwords" && value == "off" && !restoresProviders(restore, present))
    return "set it when a provider's sign-in works";
  if (name == "balance_nodes") return "it selects nodes of the old cluster";
  if (!restore.takesOver && (name == "web_url" || name.starts_with("acme_")))
    return "it needs --take-over, because the domains lead to the old cluster";
  return {};
}

}  // namespace

bool isSharedSetting(std::string_view name) {
  constexpr auto shared = std::to_array<std::string_view>(
      {"web_listen", "web_url", "webhook_listen", "local_passwords", "placement_strategy",
       "compose_placement", "overcommit_percent", "reschedule", "fence_after", "publish_allow",
       "lb_entrypoints", "balance_nodes", "lb_trusted_proxies", "acme_server", "acme_email",
       "acme_eab_kid", "acme_eab_key_file", "acme_dns_hook", "acme_tls_alpn"});
  return std::ranges::contains(shared, name);
}

std::optional<SharedSettings> decodeSharedSettings(std::string_view /*id*/,
                                                   const cluster::ObjectVersion& stored) {
  return base::decodeJson<SharedSettings>(base::parseJson(stored.value));
}

std::string encodeSharedSettings(const SharedSettings& settings) {
  return base::encodeJson(settings);
}

api::Texts changedSettings(const api::TextMap& before, const api::TextMap& after) {
  std::vector<std::pair<std::string, std::string>> different;
  std::ranges::set_symmetric_difference(before, after, std::back_inserter(different));
  std::set<std::string> names;
  for (const auto& each : different) names.insert(each.first);
  return {names.begin(), names.end()};
}

std::vector<RestoredSettings> settingsToRestore(const storage::SettingsRestore& restore,
                                                const api::TextMap& present) {
  std::vector<RestoredSettings> groups;
  RestoredSettings acme;
  for (const auto& [name, value] : restore.saved) {
    if (present.contains(name)) {
      if (present.at(name) != value)
        groups.push_back({{{name, value}}, "this cluster has its own value"});
      continue;
    }
    RestoredSettings& group = name.starts_with("acme_") ? acme : groups.emplace_back();
    group.values[name] = value;
    group.whyLeftOut = whyNotRestored(name, value, restore, present);
  }
  if (!acme.values.empty()) groups.push_back(std::move(acme));
  return groups;
}

bool keepsFormerWebPort(const api::TextMap& before, const api::TextMap& after) {
  const auto listenPort = [](const api::TextMap& values) {
    Address address;
    const auto found = values.find("web_listen");
    return found != values.end() && decode(found->second, address).empty() ? address.port : 0;
  };
  const int former = listenPort(before), now = listenPort(after);
  const auto url = after.find("web_url");
  if (former == 0 || now == 0 || now == former || url == after.end()) return false;
  std::string origin = url->second;
  if (origin.ends_with('/')) origin.pop_back();
  const bool hasDefaultPort = !origin.empty() && origin.ends_with(auth::hostOfOrigin(origin));
  return hasDefaultPort ? former == 443 : origin.ends_with(":" + std::to_string(former));
}

bool canLockOut(const api::TextMap& before, const api::TextMap& after) {
  return std::ranges::any_of(changedSettings(before, after), [&](const std::string& name) {
    if (name == "local_passwords") return after.contains(name) && after.at(name) == "off";
    // A sign-in provider knows the address of its callback.
    if (name == "web_url" && after.contains("local_passwords") &&
        after.at("local_passwords") == "off")
      return true;
    return (name == "web_listen" || name == "web_url") && before.contains(name) &&
           !before.at(name).empty();
  });
}

}  // namespace proxy
