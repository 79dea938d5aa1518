#include "proxy/shared_settings.h"

#include <algorithm>
#include <set>

#include "base/json.h"

namespace proxy {

bool isSharedSetting(std::string_view name) {
  constexpr auto shared = std::to_array<std::string_view>(
      {"web_listen", "web_url", "webhook_listen", "local_passwords", "placement_strategy",
       "compose_placement", "overcommit_percent", "reschedule", "fence_after", "publish_allow",
       "lb_entrypoints", "balance_nodes", "lb_trusted_proxies", "acme_server", "acme_email",
       "acme_eab_kid", "acme_eab_key_file", "acme_dns_hook", "acme_tls_alpn"});
  return std::ranges::count(shared, name) > 0;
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

std::vector<RestoredSettings> settingsToRestore(const api::TextMap& saved,
                                                const api::TextMap& present, bool takesOver) {
  std::vector<RestoredSettings> groups;
  RestoredSettings acme;
  const char* const whyInDrill =
      takesOver ? "" : "it needs --take-over, because the domains lead to the old cluster";
  for (const auto& [name, value] : saved) {
    if (present.contains(name)) {
      if (present.at(name) != value)
        groups.push_back({{{name, value}}, "this cluster has its own value"});
    } else if (name.starts_with("acme_")) {
      acme.values[name] = value;
    } else if (name == "balance_nodes") {
      groups.push_back({{{name, value}}, "it selects nodes of the old cluster"});
    } else {
      groups.push_back({{{name, value}}, name == "web_url" ? whyInDrill : ""});
    }
  }
  acme.whyLeftOut = whyInDrill;
  if (!acme.values.empty()) groups.push_back(std::move(acme));
  return groups;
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
