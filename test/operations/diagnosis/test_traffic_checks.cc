// The checks of `doctor` that send traffic from a container.

#include "operations/diagnosis/traffic_checks.h"

#include <criterion/criterion.h>

namespace {

// Returns "CHECK:STATUS " for each finding.
std::string trafficVerdicts(const std::vector<diagnosis::TrafficTest>& tests, const char* output) {
  std::string text;
  for (const diagnosis::Finding& each : checkTraffic(tests, diagnosis::readTrafficErrors(output)))
    text.append(each.check).append(":").append(nameOf(each.severity)).append(" ");
  return text;
}

}  // namespace

Test(traffic_checks, a_single_node_without_a_default_route_claims_only_what_it_has_tested) {
  cr_expect_eq(trafficVerdicts(diagnosis::trafficTests({}, "10.0.0.1", 0), "1 ok\r\n0 ok\r\n"),
               "dns:ok metadata:ok ");
}

Test(traffic_checks, a_test_without_a_result_blames_no_firewall) {
  const auto tests = diagnosis::trafficTests({{"two", "10.0.0.2", 20'000}, {"three", "10.0.0.3"}},
                                             "10.0.0.1", 40'000);
  cr_expect_eq(trafficVerdicts(tests, "0 ok\n1 ok\n2 ok\n3 timed out\n4\nexec failed\n5 ok\n99 ok"),
               "containers:warning ");
  cr_expect_eq(trafficVerdicts(tests, "0 ok\n1 ok\n2 ok\n3 timed out\n4 refused\n5 ok\n"),
               "containers:failure ports:failure dns:ok metadata:ok outbound:ok ");
}
