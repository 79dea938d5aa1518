// The state of an OAuth sign-in, and where its code can go.

#include "access/signin/oauth_flow.h"

#include <criterion/criterion.h>

Test(oauth_flow, the_code_challenge_is_that_of_rfc_7636_appendix_b) {
  signin::OAuthFlow flow;
  flow.codeVerifier = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
  const std::string url = authorizationUrl({"https://id.test/a?p=1", "c", "openid", "s"}, flow);
  cr_expect(url.starts_with("https://id.test/a?p=1&"));
  cr_expect(url.contains("code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM&"));
  cr_expect(!url.contains(flow.codeVerifier));
}

Test(oauth_flow, a_code_goes_only_to_the_ui_or_to_loopback) {
  for (const char* target : {"", "0", "80", "65536", "08080", "+8080", "8080@id.test", "8080/a",
                             "8080\r\nA: b", "//id.test", "https://id.test", "UI"})
    cr_expect_not(signin::isReturnTarget(target), "%s", target);
  signin::OAuthFlow flow{"p", "c", "8080", "https://node.test/cb", "n", "v", 5, "code"};
  cr_expect(signin::decodeFlow(encodeFlow(flow)) == flow);
  cr_expect(returnUrl(flow, "error", "a\r\n&") == "http://127.0.0.1:8080/?error=a%0D%0A%26");
  flow.returnTo = "ui";
  cr_expect(returnUrl(flow, "code", "a") == "/drover/ui/login#code=a");
  flow.returnTo = "show";
  cr_expect_not(returnUrl(flow, "code", "a").has_value());
}
