// Options, descriptions and error messages of providers.

#include "operations/providers/protocol.h"

#include <criterion/criterion.h>

#include "base/api_error.h"
#include "base/sandbox.h"

namespace {

std::string refusalOf(const std::string& request) {
  try {
    providers::Account account;
    providers::changeAccount(base::decodeRequest<api::ProviderAccountChange>(request), account);
    return "";
  } catch (const base::ApiError& error) {
    cr_expect_eq(error.status(), 400);
    return error.what();
  }
}

}  // namespace

Test(protocol, an_update_merges_options_and_null_removes_one) {
  providers::Account account{"aws", {{"region", "a"}, {"type", "b"}}, "key"};
  providers::changeAccount(
      base::decodeRequest<api::ProviderAccountChange>(R"({"Options":{"type":null,"image":"c"}})"),
      account);
  const providers::Account expected{"aws", {{"image", "c"}, {"region", "a"}}, "key"};
  cr_expect(account == expected);
}

Test(protocol, invalid_accounts_are_refused_with_their_cause) {
  const std::pair<std::string, std::string> cases[] = {
      {"{}", "name a provider"},
      {R"({"Provider":"../sh"})", "invalid provider name"},
      {R"({"Provider":"a","Secret":1})", "Secret must be a string"},
      {R"({"Provider":"a","Options":[]})", "Options must be an object"},
      {R"({"Provider":"a","Options":{"--x":""}})", "invalid option name"},
      {R"({"Provider":"a","Options":{"x":1}})", "must be a string"},
      {R"({"Provider":"a","Options":{"x":")" + std::string(4097, 'x') + "\"}}", "4096 bytes"},
      {R"({"Provider":"a","Options":{"hetzner-api-token":"x"}})", "is a credential"}};
  for (const auto& [request, cause] : cases)
    cr_expect_neq(refusalOf(request).find(cause), std::string::npos, "%s", cause.c_str());
}

Test(protocol, an_account_needs_the_options_and_the_secret_of_the_description) {
  const rapidjson::Document response = base::parseJson(
      R"({"Kind":"pool","Options":[{"Name":"region","Required":true}],"SecretRequired":true})");
  const providers::Description aws = providers::decodeDescription("aws", response).value();
  cr_expect(providers::whyUnusable(aws, {"aws", {{"regoin", "a"}}})
                .starts_with("provider aws has no option regoin; use"));
  cr_expect(providers::whyUnusable(aws, {"aws"}).starts_with("provider aws needs --opt region="));
  cr_expect(providers::whyUnusable(aws, {"aws", {{"region", "a"}}})
                .starts_with("provider aws needs --secret"));
  cr_expect(providers::whyUnusable(aws, {"aws", {{"region", "a"}}, "key"}).empty());
  cr_expect_not(providers::decodeDescription("aws", base::parseJson(R"({"Kind":"cloud"})")));
}

Test(protocol, an_error_is_the_last_line_without_credentials) {
  const std::string secret =
      "AWS_ACCESS_KEY_ID=AKIA0123456789\nAWS_SECRET_ACCESS_KEY='a/b+c0123456'";
  const std::string error = providers::errorOf(
      {1, "", "Traceback\nAWS_ACCESS_KEY_ID AKIA0123456789\twith a/b+c0123456 is wrong\n\n"},
      {secret});
  cr_expect_str_eq(error.c_str(), "AWS_ACCESS_KEY_ID *** with *** is wrong");
  cr_expect(providers::errorOf({3, "", ""}, {}) == "it exited with status 3");
  cr_expect(providers::errorOf({0, "<html>", ""}, {}) == "its output is not a JSON object");
  cr_expect(providers::errorOf({base::timedOutStatus, "", ""}, {}) == "it did not finish in time");
}
