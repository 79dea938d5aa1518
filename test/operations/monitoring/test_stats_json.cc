#include "operations/monitoring/stats_json.h"

#include <criterion/criterion.h>

#include <cmath>

#include "operations/monitoring/json_number.h"

Test(stats_json, routes_are_summed_and_malformed_parts_are_left_out) {
  monitoring::Sample busy, slow;
  busy.routes = {{"web", 3, 0.5, 1}};
  slow.routes = {{"web", 1, 0, 5}};
  const std::string merged = base::encodeJson(monitoring::mergeStats(
      {monitoring::encodeStatsPart(busy, "1", "a"), monitoring::encodeStatsPart(slow, "2", "b"),
       R"({"Time":7,"Nodes":[1],"Containers":2,"Routes":[3]})", "{"},
      {"c"}));
  cr_expect(merged == R"({"Time":7,"Unreachable":["c"],"Nodes":[],"Containers":[],)"
                      R"("Routes":[{"Name":"web","Requests":4,"Errors":0.5,"Latency":2}]})");
}

Test(stats_json, numbers_are_always_valid_json) {
  const std::pair<double, const char*> rows[] = {
      {100, "100"}, {0.25, "0.25"},  {1e-9, "0"}, {1e12, "1000000000000"},
      {-1, "0"},    {INFINITY, "0"}, {NAN, "0"},  {1e300, "0"}};
  for (const auto& [value, text] : rows)
    cr_expect(monitoring::jsonNumber(value) == text, "%s", text);
}
