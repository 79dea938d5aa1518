// Which closed ports hold a deploy up.

#include "workloads/apps/model/port_verdict.h"

#include <criterion/criterion.h>

#include <vector>

using namespace apps;

namespace {

using Probe = PortState::Probe;

// The service publishes its ports 80 and 9100 as 8080 and 9100.
bool waitsForPorts(Probe site, Probe metrics, const PortDemands& demands) {
  return !portProblem(std::vector<PortState>{{8080, 80, site}, {9100, 9100, metrics}}, demands)
              .empty();
}

}  // namespace

Test(port_verdict, a_served_port_must_stay_open) {
  cr_expect(waitsForPorts(Probe::closed, Probe::open, {{8080}}));
  cr_expect_not(waitsForPorts(Probe::open, Probe::closed, {{8080}}));
}

Test(port_verdict, a_removed_port_needs_an_open_successor) {
  const std::set<uint16_t> successors = successorPorts({80, 9100}, {80, 9100}, {8080, 9100});
  cr_expect(successors == std::set<uint16_t>{8080});
  cr_expect(waitsForPorts(Probe::closed, Probe::open, {{80, 9100}, successors}));
  cr_expect_not(waitsForPorts(Probe::open, Probe::closed, {{80}, successors}));
  const std::vector<PortState> taken{{8080, 80, Probe::open, "node1"}};
  cr_expect_not(portProblem(taken, {{80}, successors}).empty());
  cr_expect(portProblem(taken, {}).empty());
  cr_expect_not(portWarning(taken).empty());
}

Test(port_verdict, a_successor_may_have_an_assigned_number) {
  const std::vector<PortState> assigned{{30000, 8080, Probe::closed, "", true}};
  const PortDemands demands{{80}, successorPorts({80}, {80}, {0})};
  cr_expect_not(portProblem(assigned, demands).empty());
  cr_expect_not(waitsForPorts(Probe::closed, Probe::closed, demands), "these have fixed numbers");
}

Test(port_verdict, a_port_that_was_unused_is_no_successor) {
  cr_expect(successorPorts({80}, {80, 9100}, {9100}).empty());
  cr_expect(successorPorts({80}, {80}, {80, 9100}).empty());
}

Test(port_verdict, a_rollback_needs_one_open_port) {
  cr_expect_not(waitsForPorts(Probe::open, Probe::closed, {{8080, 9100}, {}, true}));
  cr_expect(waitsForPorts(Probe::closed, Probe::closed, {{8080, 9100}, {}, true}));
}

Test(port_verdict, unused_ports_cause_only_a_warning_after_their_probes) {
  cr_expect(waitsForPorts(Probe::closed, Probe::pending, {}));
  cr_expect_not(waitsForPorts(Probe::closed, Probe::closed, {}));
  cr_expect_not(portWarning(std::vector<PortState>{{8080, 80, Probe::closed}}).empty());
  cr_expect(portWarning(std::vector<PortState>{{8080, 80, Probe::open}}).empty());
}
