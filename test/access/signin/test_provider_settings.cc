// Provider files as people write them.

#include "access/signin/provider_settings.h"

#include <criterion/criterion.h>

#include "base/api_error.h"

namespace {

signin::ProviderSettings settingsOf(const char* type, const std::string& file,
                                    const signin::ProviderSettings& earlier = {}) {
  return signin::completeSettings(type, signin::readProviderFile(file), earlier);
}

const std::string oidcFile = "issuer: https://id.test/\nclient_id: 007\nclient_secret: hush\n";
const std::string ldapFile = "url: ldaps://dc.test\nuser_base: dc=test\n";

}  // namespace

Test(provider_settings, yaml_and_json_mean_the_same) {
  const signin::ProviderSettings expected = {{"issuer", "https://id.test/"},
                                             {"client_id", "007"},
                                             {"client_secret", "hush"},
                                             {"scopes", "openid email groups"},
                                             {"groups_claim", "groups"}};
  for (const std::string& file :
       {oidcFile + "scopes: [email, groups]", oidcFile + "scopes: email, openid groups\nca:\n",
        "\xEF\xBB\xBF---\r\n" + oidcFile + "scopes:\r\n- email\r\n- groups # ours\r\n",
        std::string("{\n\t\"issuer\": \"https:\\/\\/id.test/\", \"client_id\": \"007\", \"ca\": "
                    "null, \"client_secret\": \"hush\\n\", \"scopes\": [\"email\", \"groups\"]}")})
    cr_expect(settingsOf("oidc", file) == expected, "%s", file.c_str());
}

Test(provider_settings, defaults_follow_the_flavor_and_the_url) {
  cr_expect(settingsOf("ldap", ldapFile)["user_filter"] == "(uid={user})");
  cr_expect(settingsOf("ldap", ldapFile + "user_filter: mail={user}")["user_filter"] ==
            "(mail={user})");
  cr_expect(settingsOf("ldap", ldapFile + "flavor: AD")["user_filter"].contains("sAMAccountName"));
  cr_expect(signin::recheckIntervalOf(settingsOf("ldap", ldapFile)) == std::chrono::minutes(5));
  cr_expect(
      settingsOf("github", "url: https://git.test/\nclient_id: a\nclient_secret: b")["api_url"] ==
      "https://git.test/api/v3");
}

Test(provider_settings, an_update_keeps_an_omitted_secret) {
  const auto earlier = settingsOf("ldap", ldapFile + "bind_dn: cn=a\nbind_password: ' hush '");
  cr_expect(settingsOf("ldap", ldapFile + "bind_dn: cn=b", earlier)["bind_password"] == " hush ");
  cr_expect_not(settingsOf("ldap", ldapFile, earlier).contains("bind_password"));
}

Test(provider_settings, refusals_name_the_key_and_no_secret) {
  const std::tuple<const char*, std::string, const char*> rows[] = {
      {"saml", "", "type: must be"},
      {"oidc", "issuer: https://id.test", "client_id, client_secret: required"},
      {"oidc", oidcFile + "clientId: a", "did you mean client_id?"},
      {"oidc", oidcFile + "colour: a", "the keys of oidc are issuer, "},
      {"oidc", "{client_secret:hush}", "client_secret: unknown key"},
      {"oidc", oidcFile + "client_secret: hush", "provider file:4"},
      {"oidc", R"({"ca": "a", "ca": "b"})", "ca: given twice"},
      {"oidc", R"({"client_id": true})", "client_id: must be a string"},
      {"oidc", "issuer: http://id.test\nclient_id: a\nclient_secret: hush", "issuer: must be"},
      {"oidc", "issuer: https://a:hush@id.test\nclient_id: a\nclient_secret: b", "issuer: must"},
      {"oidc", oidcFile + "ca: /etc/ssl/ca.pem", "not a path"},
      {"oidc", oidcFile + "groups_claim: " + std::string(3000, 'a'), "longer than"},
      {"oidc", oidcFile + "groups_claim: \"a\\0\"", "UTF-8"},
      {"ldap", "url: ldapi://%2frun\nuser_base: a", "url: must be ldaps"},
      {"ldap", "url: ldaps://a,ldap://b\nuser_base: a", "url: must be ldaps"},
      {"ldap", ldapFile + "bind_dn: cn=a", "give both"},
      {"ldap", ldapFile + "bind_dn: cn=a\nbind_password: [hush]", "quote it"},
      {"ldap", ldapFile + "user_filter: (uid=%s)", "must contain {user}"},
      {"ldap", ldapFile + "user_filter: (&(uid={user})", "parentheses"},
      {"ldap", ldapFile + "recheck_interval: 0", "from 1s to 12h"},
      {"ldap", ldapFile + "flavor: windows", "openldap or ad"},
  };
  for (const auto& [type, file, expected] : rows) {
    std::string message;
    try {
      settingsOf(type, file);
    } catch (const base::ApiError& error) {
      message = error.what();
    }
    cr_expect(message.contains(expected) && !message.contains("hush"), "%s: %s", expected,
              message.c_str());
  }
}
