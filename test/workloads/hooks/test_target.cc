// Notification targets: how they are read, and what is shown of their URLs.

#include "test/workloads/hooks/requested_target.h"
#include "workloads/hooks/target.h"

#include <criterion/criterion.h>

#include <utility>

Test(target, only_the_scheme_and_the_host_are_shown) {
  const std::pair<std::string, std::string> rows[] = {
      {"https://example.com/secret", "https://example.com"},
      {"https://example.com?secret", "https://example.com"},
      {"https://example.com#secret", "https://example.com"},
      {"http://user:secret@example.com:8080/a,b@c", "http://example.com"},
      {"http://[::1]:80/secret", "http://[::1]"},
      {"http://[::1]/secret", "http://[::1]"}};
  for (const auto& [url, shown] : rows) {
    const auto target = requestedTarget(R"({"Name":"a","URL":")" + url + "\"}");
    cr_assert(target.ok(), "%s", url.c_str());
    cr_expect_eq(shownTarget(target.value()).url, shown);
    cr_expect_eq(hookOf(target.value()).url, url);
  }
}

Test(target, bad_requests_are_refused_without_a_word_of_their_url) {
  const std::string valid = R"({"Name":"a","URL":"http://secret",)";
  const std::pair<std::string, const char*> rows[] = {
      {"", "Name"},
      {R"({"Name":"a/b"})", "Name"},
      {R"({"Name":".."})", "Name"},
      {R"({"Name":"none"})", "Name"},
      {R"({"Name":")" + std::string(65, 'a') + "\"}", "Name"},
      {R"({"Name":"a"})", "URL"},
      {R"({"Name":"a","URL":"file:///secret"})", "URL"},
      {R"({"Name":"a","URL":"http:///secret"})", "URL"},
      {R"({"Name":"a","URL":"http://user:secret/x@host"})", "URL"},
      {R"({"Name":"a","URL":"http://a/secret\noutput=b"})", "URL"},
      {R"({"Name":"a","URL":"http://secret/)" + std::string(2'048, 'a') + "\"}", "URL"},
      {valid + R"("Format":"xml"})", "format"},
      {valid + R"("Format":5})", "Format"},
      {valid + R"("Events":"heartbeat"})", "Events"},
      {valid + R"("Events":[5]})", "Events"},
      {valid + R"("Events":["died"]})", "event must"}};
  for (const auto& [request, complaint] : rows) {
    const auto target = requestedTarget(request);
    cr_expect_eq(target.status().code(), 400, "%s", request.c_str());
    cr_expect(target.why().starts_with(complaint), "%s", request.c_str());
    cr_expect(!target.why().contains("secret"), "%s", request.c_str());
  }
}

Test(target, the_default_is_alerts_as_json_and_later_events_are_kept) {
  cr_expect_eq(
      encodeTarget(requestedTarget(R"({"Name":"a","URL":"http://b"})").value()),
      R"({"Name":"a","URL":"http://b","Format":"json","Events":["alert-firing","alert-resolved"]})");
  const char* later = R"({"Name":"a","URL":"http://b","Format":"later","Events":["later"]})";
  cr_expect_eq(encodeTarget(hooks::decodeTarget(later).value()), later);
  cr_expect_not(hooks::decodeTarget("{}").has_value());
}
