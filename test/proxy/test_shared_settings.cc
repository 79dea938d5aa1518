#include "proxy/shared_settings.h"

#include <criterion/criterion.h>

#include "test/golden.h"

#include "base/api_error.h"

namespace {

const api::TextMap savedSettings{
    {"acme_email", "ops@example.com"},   {"acme_server", "letsencrypt"},
    {"balance_nodes", "edge==true"},     {"local_passwords", "off"},
    {"publish_allow", "203.0.113.0/24"}, {"web_url", "https://ui.example.com"}};

// Returns the names of the restored settings. A semicolon ends each group.
std::string restoredNames(const storage::SettingsRestore& restore, const api::TextMap& present) {
  std::string names;
  for (const proxy::RestoredSettings& group : proxy::settingsToRestore(restore, present)) {
    if (!group.whyLeftOut.empty()) continue;
    for (const auto& each : group.values) names.append(" ").append(each.first);
    names.append(";");
  }
  return names;
}

}  // namespace

Test(shared_settings, only_a_take_over_restores_the_domains_and_the_sign_in) {
  cr_expect_eq(restoredNames({.saved = savedSettings}, {}), " publish_allow;");
  cr_expect_eq(restoredNames({.saved = savedSettings, .takesOver = true}, {}),
               " local_passwords; publish_allow; web_url; acme_email acme_server;");
}

Test(shared_settings, passwords_stay_on_unless_the_providers_can_work) {
  const api::TextMap saved{{"local_passwords", "off"}, {"web_url", "https://a.example"}};
  const storage::SettingsRestore takeOver{.saved = saved, .takesOver = true};
  cr_expect_eq(restoredNames(takeOver, {{"web_url", "https://a.example"}}), " local_passwords;");
  cr_expect_eq(restoredNames(takeOver, {{"web_url", "https://b.example"}}), "");
  cr_expect_eq(restoredNames({.saved = saved, .takesOver = true, .keepsOwnUsers = true}, {}),
               " web_url;");
}

Test(shared_settings, a_cluster_with_workloads_keeps_its_settings) {
  const storage::SettingsRestore inUse{
      .saved = savedSettings, .takesOver = true, .hasWorkloads = true};
  cr_expect_throw(proxy::settingsToRestore(inUse, {}), base::ApiError);
  cr_expect_eq(restoredNames(inUse, {{"publish_allow", "0.0.0.0/0,::/0"}}), "");
}

Test(shared_settings, a_second_restore_reports_nothing_that_is_equal) {
  cr_expect(proxy::settingsToRestore({.saved = savedSettings, .hasWorkloads = true}, savedSettings)
                .empty());
}

Test(shared_settings, a_web_url_that_stays_on_the_former_port_is_noticed) {
  const auto isLeftBehind = [](const char* listen, const char* url) {
    return proxy::keepsFormerWebPort({{"web_listen", "0.0.0.0:8443"}},
                                     {{"web_listen", listen}, {"web_url", url}});
  };
  cr_expect(isLeftBehind("0.0.0.0:9444", "https://ui.example:8443/"));
  cr_expect_not(isLeftBehind("0.0.0.0:8443", "https://ui.example:8443/"));
  cr_expect_not(isLeftBehind("0.0.0.0:9444", "https://ui.example"));
}

Test(shared_settings, a_stored_change_that_awaits_its_confirmation_opens_whole) {
  cluster::ObjectVersion stored;
  stored.value = test::golden("object_cluster_settings.json");
  const proxy::SharedSettings settings = proxy::decodeSharedSettings("", stored).value();
  cr_expect_eq(settings.at(1'799'399'999).at("web_listen"), "0.0.0.0:9443");
  cr_expect_eq(settings.at(1'799'400'000).at("web_listen"), "0.0.0.0:8443");
  test::expectGolden("object_cluster_settings.json", proxy::encodeSharedSettings(settings));
}
