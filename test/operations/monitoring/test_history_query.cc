#include "operations/monitoring/history_query.h"

#include <criterion/criterion.h>

#include "base/api_error.h"
#include "test/operations/monitoring/samples.h"
#include "test/texts.h"

namespace {

monitoring::HistoryQuery parsedAtMidnight(const std::string& text) {
  return monitoring::parseHistoryQuery(docker::parseQuery(text), test::midnight);
}

template <class Parse>
std::string rejectionOf(Parse parse, const std::string& text) {
  try {
    parse(docker::parseQuery(text), test::midnight);
  } catch (const base::ApiError& error) {
    cr_expect_eq(error.status(), 400);
    return error.what();
  }
  return "";
}

}  // namespace

Test(history_query, the_step_fits_the_tier_and_the_limit_of_points) {
  const std::pair<const char*, int64_t> rows[] = {
      {"", 10},          {"since=30m&step=25", 30},   {"since=30m&step=70", 120},
      {"since=2h", 60},  {"since=24h", 120},          {"since=2d&until=47h", 900},
      {"since=7d", 900}, {"since=30d&step=10", 2700}, {"since=1h&step=5m", 300},
      {"since=0s", 10}};
  for (const auto& [text, step] : rows) cr_expect_eq(parsedAtMidnight(text).step, step, "%s", text);
  for (int64_t age = 1; age < test::midnight; age += age / 50 + 1) {
    const auto query = parsedAtMidnight("since=" + std::to_string(test::midnight - age));
    cr_assert(query.points >= 1 && query.points <= monitoring::maxPoints);
    cr_assert(query.start <= test::midnight - age && query.end() > test::midnight - 10);
  }
}

Test(history_query, a_peer_receives_the_same_query) {
  const auto query = parsedAtMidnight("route=a%26b&metric=latency,errors,latency&since=3h");
  const auto received =
      monitoring::parsePeerQuery(docker::parseQuery(monitoring::encodeForPeer(query)));
  cr_expect(received.name == "a&b" && received.metrics.size() == 2);
  cr_expect(received.start == query.start && received.end() == query.end());
}

Test(history_query, bad_parameters_are_rejected_by_name) {
  const std::pair<std::string, const char*> rows[] = {
      {"node=a&route=b", "only one"},
      {"service=", "service must not be empty"},
      {"container=a&metric=disk", "no metric \"disk\""},
      {"route=a&metric=cpu", "requests, errors, latency"},
      {"since=soon", "invalid since"},
      {"since=1m&until=1h", "later than"},
      {"step=-1", "invalid step"},
      {"step=99999999999999999999", "step must be"},
      {"stack=" + std::string(257, 'a'), "longer than"},
      {"stack=%zz", "%zz"}};
  for (const auto& [text, error] : rows)
    cr_expect(test::holds(rejectionOf(monitoring::parseHistoryQuery, text), error), "%s", error);
  for (const char* text : {"limit=0", "limit=1001", "limit=all"})
    cr_expect(test::holds(rejectionOf(monitoring::parseEventQuery, text), "1 to 1000"), "%s", text);
}
