// The claims of ID tokens, and the values in LDAP filters. The integration tests have signed
// tokens.

#include "access/verifier/id_token.h"

#include <criterion/criterion.h>

#include "access/verifier/ldap_connection.h"

namespace {

// RapidJSON finds the first of two members, so `changes` replaces the valid claims.
std::string refusalOf(const std::string& changes) {
  const std::string valid = R"("iss": "i", "aud": "c", "nonce": "n", "exp": 1100, "sub": "s"})";
  try {
    verifier::checkClaims(base::parseJson("{" + changes + "," + valid), {"i", "c", "n", 1000});
    return "accepted";
  } catch (const verifier::Refusal& refusal) {
    return refusal.what();
  }
}

verifier::Identity identityFrom(const char* claims, const char* userInfo, const char* groupsClaim) {
  return verifier::identityOf(base::parseJson(claims), base::parseJson(userInfo), groupsClaim);
}

}  // namespace

Test(id_token, each_claim_is_checked) {
  const std::pair<const char*, const char*> rows[] = {
      {R"("aud": ["c"])", "accepted"},
      {R"("aud": ["x", "c"], "azp": "c")", "accepted"},
      {R"("exp": 950.5, "nbf": 1050)", "accepted"},
      {R"("iss": "i/")", "issuer"},
      {R"("aud": "cc")", "audience"},
      {R"("aud": ["x", "c"])", "audience"},
      {R"("azp": "x")", "audience"},
      {R"("nonce": null)", "nonce"},
      {R"("exp": 940)", "expired"},
      {R"("exp": "9999")", "expired"},
      {R"("nbf": 1061)", "not valid yet"},
      {R"("sub": "")", "subject"},
  };
  for (const auto& [changes, expected] : rows)
    cr_expect(refusalOf(changes).contains(expected), "%s", changes);
}

Test(id_token, the_name_is_never_an_unverified_email_address) {
  cr_expect(identityFrom(R"({"sub": "s", "email": "a@b"})", "null", "g").name == "s");
  cr_expect(
      identityFrom(R"({"sub": "s", "email": "a@b", "email_verified": true})", "null", "g").name ==
      "a@b");
  cr_expect(
      identityFrom(R"({"sub": "s", "email": "a@b", "email_verified": "true"})", "null", "g").name ==
      "a@b");
  cr_expect(
      identityFrom(R"({"sub": "s"})", R"({"sub": "s", "preferred_username": "a"})", "g").name ==
      "a");
}

Test(id_token, groups_come_from_the_token_or_from_userinfo_of_the_same_subject) {
  cr_expect_eq(identityFrom(R"({"sub": "s", "a": {"b": ["x", "y"]}})", "null", "a.b").groups.size(),
               2u);
  cr_expect_eq(identityFrom(R"({"sub": "s", "a.test/g": "x"})", "null", "a.test/g").groups.size(),
               1u);
  cr_expect_eq(identityFrom(R"({"sub": "s"})", R"({"sub": "s", "g": ["x"]})", "g").groups.size(),
               1u);
  cr_expect_throw(identityFrom(R"({"sub": "s"})", R"({"sub": "t", "g": ["x"]})", "g"),
                  verifier::Refusal);
  cr_expect_throw(identityFrom(R"({"sub": "s", "_claim_names": {"g": "src1"}})", "null", "g"),
                  verifier::Refusal);
}

Test(ldap_filter, special_characters_are_escaped_as_in_rfc_4515) {
  cr_expect(verifier::escapeFilterValue(std::string("a*()\\\0", 6)) == R"(a\2A\28\29\5C\00)");
}
