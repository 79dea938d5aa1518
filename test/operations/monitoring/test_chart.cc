#include "operations/monitoring/chart.h"

#include <criterion/criterion.h>

#include "test/operations/monitoring/samples.h"

using test::sampleAt;
using test::usingCores;

namespace {

// Each list of samples is one node's.
std::string charted(const monitoring::HistoryQuery& query,
                    const std::vector<std::vector<monitoring::Sample>>& nodes) {
  std::vector<std::string> parts;
  for (const std::vector<monitoring::Sample>& samples : nodes) {
    monitoring::RecentSamples recent;
    for (const monitoring::Sample& each : samples) recent.add(each);
    monitoring::Chart chart(query);
    recent.addTo(chart);
    parts.push_back(chart.encodePart());
  }
  return test::pointsOf(query, parts);
}

}  // namespace

Test(chart, nodes_are_added_and_gaps_are_null) {
  cr_expect(charted(test::queryOf("metric=cpu", 0, 10, 3),
                    {{sampleAt(0), sampleAt(21)}, {sampleAt(1)}}) == "[2,null,1] [2,null,1]");
}

Test(chart, a_task_that_moves_within_a_point_is_counted_once) {
  const std::string name = "web.1." + std::string(25, 'a'), next = "web.1." + std::string(25, 'b');
  const std::vector<std::vector<monitoring::Sample>> nodes{
      {sampleAt(0, {usingCores(name, 2, "web")}), sampleAt(10)},
      {sampleAt(0), sampleAt(10, {usingCores(next, 4, "web")})}};
  cr_expect(charted(test::queryOf("service=web", 0, 20, 1), nodes) == "[3] [6]");
  cr_expect(charted(test::queryOf("container=" + name, 0, 20, 1), nodes) == "[3] [4]");
}

Test(chart, the_maximum_of_a_service_is_the_sum_of_its_members) {
  const std::vector<monitoring::Sample> samples{
      sampleAt(0, {usingCores("a", 1, "web"), usingCores("b", 2, "web"), usingCores("c", 9)}),
      sampleAt(10, {usingCores("a", 3, "web"), usingCores("b", 4, "web")})};
  cr_expect(charted(test::queryOf("service=web", 0, 20, 1), {samples}) == "[5] [7]");
}

Test(chart, latency_is_weighted_by_requests_and_null_without_any) {
  monitoring::Sample busy = sampleAt(0), slow = sampleAt(0), idle = sampleAt(10);
  busy.routes = {{"web", 3, 0, 1}};
  slow.routes = {{"web", 1, 0, 5}};
  idle.routes = {{"web", 0, 0, 0}};
  const std::vector<std::vector<monitoring::Sample>> nodes{{busy, idle}, {slow}};
  cr_expect(charted(test::queryOf("route=web&metric=latency", 0, 10, 2), nodes) ==
            "[2,null] [5,null]");
  cr_expect(charted(test::queryOf("route=web&metric=requests", 0, 10, 2), nodes) == "[4,0] [4,0]");
}

Test(chart, malformed_parts_are_gaps) {
  cr_expect(test::pointsOf(test::queryOf("metric=cpu", 0, 10, 2),
                           {"", "[]", R"({"cpu":7})", R"({"cpu":[[1,2,1],[1],[9,9,9]]})"}) ==
            "[1,null] [2,null]");
}

Test(recent_samples, an_hour_is_kept_and_a_clock_that_is_set_back_starts_over) {
  monitoring::RecentSamples recent;
  recent.add(sampleAt(0, {usingCores("gone", 1)}));
  recent.add(sampleAt(3610));
  cr_expect_eq(recent.start(), test::midnight + 3610);
  cr_expect_eq(recent.unsaved().size(), 1);
  recent.markSaved(recent.newest());
  cr_expect(recent.unsaved().empty());
  recent.add(sampleAt(100));
  recent.add(sampleAt(109));
  cr_expect_eq(recent.unsaved().at(0).bucket.samples, 1);
}
