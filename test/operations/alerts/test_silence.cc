// What silences match, and their limits.

#include "operations/alerts/silence.h"

#include <criterion/criterion.h>

#include "base/api_error.h"

using namespace alerts;

Test(silence, it_matches_a_rule_and_an_object_or_its_node) {
  const Subject subject{"crash-loop", "web", "db-1"};
  const std::pair<Silence, bool> rows[] = {
      {{"", "crash-loop", ""}, true}, {{"", "crash-loop", "web"}, true},
      {{"", "all", "db-1"}, true},    {{"", "crash-loop", "we"}, false},
      {{"", "disk", ""}, false},      {{"", "all", "db-2"}, false}};
  for (const auto& [silence, matches] : rows)
    cr_expect_eq(isSilenced(subject, {silence}), matches, "%s", encodeSilences({silence}).c_str());
}

Test(silence, a_second_one_replaces_the_first_and_both_expire) {
  Silences silences;
  for (const char* request : {R"({"Rule":"disk","For":"2h"})", R"({"Rule":"disk","For":"1m"})"})
    addSilence(silences, parseSilence(base::decodeRequest<api::NewSilence>(request),
                                      withBuiltIns({}), 1'000));
  cr_expect_eq(unexpired(silences, 1'059).size(), 1U);
  cr_expect(unexpired(silences, 1'060).empty());
  cr_expect(decodeSilences(encodeSilences(silences)) == silences);
}

Test(silence, bad_requests_are_refused) {
  for (const char* request :
       {"", "{}", R"({"Rule":"disk"})", R"({"Rule":"disk","For":"0s"})", R"({"For":"1h"})",
        R"({"Rule":"other","For":"1h"})", R"({"Rule":"disk","Object":5,"For":"1h"})"})
    cr_expect_throw(
        parseSilence(base::decodeRequest<api::NewSilence>(request), withBuiltIns({}), 0),
        base::ApiError, "%s", request);
}

Test(silence, their_number_is_limited) {
  Silences silences;
  for (int i = 0; i < 200; i++) addSilence(silences, {std::to_string(i), "all", ""});
  const Silence more{"more", "all", ""};
  cr_expect_throw(addSilence(silences, more), base::ApiError);
}
