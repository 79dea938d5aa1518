#include "cluster/agent/limited_token.h"

#include <criterion/criterion.h>

#include "test/texts.h"

Test(limited_token, it_survives_a_round_trip) {
  const cluster::LimitedToken token{1769860800, 3, {{"zone", "\"a\""}}};
  cr_expect(cluster::decodeLimitedToken(encode(token)) == token);
  for (const char* bad : {"", "[]", "{}", R"({"Expires":-1})", R"({"Expires":"1"})",
                          R"({"Expires":9223372036854775807})"})
    cr_expect(!cluster::decodeLimitedToken(bad), "%s", bad);
}

Test(limited_token, it_admits_until_it_expires_or_is_used) {
  using cluster::LimitedToken, cluster::whyUnusable;
  cr_expect_eq(whyUnusable(LimitedToken{60, 1, {}}, 59), "");
  cr_expect(test::holds(whyUnusable(LimitedToken{60, 1, {}}, 60), "1970-01-01T00:01:00Z"));
  cr_expect(test::holds(whyUnusable(LimitedToken{60, 0, {}}, 0), "already been used"));
  cr_expect(test::holds(whyUnusable(std::nullopt, 0), "revoked"));
  cr_expect_neq(whyUnusable(cluster::decodeLimitedToken(R"({"Expires":60})"), 0), "");
}
