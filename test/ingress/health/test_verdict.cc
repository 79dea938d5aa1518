// Who checks a container, what an observer thinks probe by probe, and what all of them come to.

#include "ingress/health/verdict.h"

#include <criterion/criterion.h>

#include <algorithm>
#include <chrono>
#include <string>

#include "test/node_id.h"

using namespace health;
using namespace std::chrono_literals;
using test::node;

namespace {

using Nodes = std::vector<cluster::NodeId>;

// Takes one probe a second, 'y' for one that passes; the opinion after each, '?' for none.
std::string thoughts(const std::string& probes, const labels::HealthCheck& check,
                     bool isKnown = false, base::milliseconds every = 1s) {
  Opinion opinion(isKnown);
  base::Time now{1h};
  std::string after;
  for (char each : probes) {
    opinion.take(each == 'y', check, now += every);
    after += !opinion.isWell() ? '?' : *opinion.isWell() ? 'y' : 'n';
  }
  return after;
}

}  // namespace

Test(verdict, the_own_node_and_some_others_check_a_container) {
  Nodes up = {node('a'), node('b'), node('c'), node('d'), node('e')};
  Nodes observers = observersOf("web", node('c'), up, 3);
  cr_expect_eq(observers.size(), 3);
  cr_expect_eq(observers.front(), node('c'));
  cr_expect_eq(observersOf("web", node('c'), {node('c')}, 3).size(), 1);
  cr_expect_eq(observersOf("web", node('c'), up, 9).size(), 5);
}

Test(verdict, observers_stay_while_others_come_and_go) {
  Nodes up = {node('a'), node('b'), node('c'), node('d'), node('e')};
  for (int i = 0; i < 50; i++) {
    std::string container = "c" + std::to_string(i);
    Nodes observers = observersOf(container, node('a'), up, 3);
    for (const cluster::NodeId& gone : up) {
      if (std::find(observers.begin(), observers.end(), gone) != observers.end()) continue;
      Nodes rest = up;
      std::erase(rest, gone);
      cr_expect(observersOf(container, node('a'), rest, 3) == observers);
    }
  }
}

Test(verdict, an_opinion_takes_as_many_probes_as_asked_for) {
  labels::HealthCheck check;
  cr_expect_eq(thoughts("nnynnn", check), "??yyyn");
  cr_expect_eq(thoughts("nnn", check), "??n");
  check.healthyAfter = 2;
  check.unhealthyAfter = 1;
  cr_expect_eq(thoughts("yynyy", check), "?ynny");
}

Test(verdict, of_a_container_that_ran_before_the_first_probe_decides) {
  labels::HealthCheck check;
  check.healthyAfter = 2;
  cr_expect_eq(thoughts("ynnn", check, true), "yyyn");
  cr_expect_eq(thoughts("nyy", check, true), "nny");
}

Test(verdict, who_falls_ill_again_and_again_takes_longer_to_be_well) {
  labels::HealthCheck check;
  check.unhealthyAfter = 1;
  cr_expect_eq(thoughts("ynynyynyyyy", check), "ynynnynnnny");
  cr_expect_eq(thoughts("ynynynyny", check, false, 11min), "ynynynyny", "it was well for long");
}

Test(verdict, most_of_those_who_are_there_decide) {
  using enum Verdict;
  const Vote yes = true, no = false;
  const std::vector<Vote> all = {yes, no, no}, split = {yes, no}, none;
  cr_expect(verdictOf(healthy, all, 3, false) == unhealthy);
  cr_expect(verdictOf(healthy, split, 3, false) == healthy, "one has not said anything");
  cr_expect(verdictOf(unhealthy, split, 2, false) == unhealthy);
  cr_expect(verdictOf(healthy, none, 0, false) == healthy);
  cr_expect(verdictOf(starting, std::vector<Vote>{yes}, 1, true) == healthy);
}

Test(verdict, who_starts_is_not_unhealthy_yet) {
  using enum Verdict;
  const std::vector<Vote> no = {false};
  cr_expect(verdictOf(starting, no, 1, true) == starting);
  cr_expect(verdictOf(starting, no, 1, false) == unhealthy);
  cr_expect(verdictOf(healthy, no, 1, true) == unhealthy, "it has started");
}
