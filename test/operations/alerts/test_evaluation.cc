// Three nodes that evaluate the rules and share a ledger: each incident is sent once.

#include "operations/alerts/evaluation.h"

#include <criterion/criterion.h>

#include <array>

#include "operations/alerts/ledger.h"

using namespace alerts;

namespace {

struct AlertingCluster {
  struct Process {
    std::string sender;
    Timers timers = {};
    Outbox outbox = {};
    std::optional<double> disk = 0;  // percent
    bool isLeader = false;
  };

  AlertingCluster() { processes[0].isLeader = true; }

  void restart(size_t node) {
    Process& process = processes.at(node);
    process = {process.sender + "'", {}, {}, std::nullopt, process.isLeader};
  }

  // Returns the notifications of so many seconds. All nodes decide before any of them writes.
  std::string run(int64_t duration) {
    std::string sent;
    for (const int64_t end = now + duration; now < end; now++) {
      const Alerts seen = ledger;
      for (size_t i = 0; i < nodes.size(); i++) {
        if (nodes[i].isUp) sent += step(i, seen);
      }
    }
    return sent;
  }

  std::string step(size_t node, const Alerts& seen) {
    Process& process = processes.at(node);
    Facts facts;
    facts.now = now;
    facts.self = nodes[node];
    facts.nodes = nodes;
    facts.isLeader = process.isLeader;
    facts.certificateEnds = certificates;
    if (process.disk) facts.usage = Consumer{nodes[node].name, "", "", {}, 0, 0, *process.disk};
    const Silences active = unexpired(silences, now);
    Evaluation result =
        evaluate(rules, active, facts, seen, process.timers, base::Time(seconds(now)));
    process.timers = std::move(result.timers);
    applyChange(ledger, {result.decisions, {}, active, process.sender, now});
    ledger = decodeAlerts(encodeAlerts(ledger));
    std::string sent;
    for (const hooks::Event& event : process.outbox.takeNew(ledger, process.sender))
      sent += (event.name == "alert-firing" ? "+" : "-") + event.rule + " " + event.object + ";";
    return sent;
  }

  std::vector<NodeFacts> nodes{{"1", "a"}, {"2", "b"}, {"3", "c"}};
  std::array<Process, 3> processes{{{"p1"}, {"p2"}, {"p3"}}};
  std::map<std::string, int64_t> certificates;
  Rules rules = withBuiltIns({});
  Silences silences;
  Alerts ledger;
  int64_t now = 1'000;
};

}  // namespace

Test(evaluation, an_alert_fires_after_its_duration_and_resolves_after_the_recovery_time) {
  AlertingCluster c;
  c.nodes[2].isUp = false;
  cr_expect_eq(c.run(30), "");
  cr_expect_eq(c.run(1), "+node-down c;");
  cr_expect_eq(c.run(100), "");
  c.nodes[2].isUp = true;
  cr_expect_eq(c.run(10), "");
  cr_expect_eq(c.run(1), "-node-down c;");
  cr_expect_eq(c.run(100), "");
}

Test(evaluation, an_interruption_restarts_both_timers) {
  AlertingCluster c;
  auto flap = [&](int64_t down, int64_t up) {
    c.nodes[2].isUp = false;
    const std::string sent = c.run(down);
    c.nodes[2].isUp = true;
    return sent + c.run(up);
  };
  for (int i = 0; i < 3; i++) cr_expect_eq(flap(29, 1), "");
  cr_expect_eq(flap(31, 9), "+node-down c;");
  for (int i = 0; i < 3; i++) cr_expect_eq(flap(1, 9), "");
}

Test(evaluation, neither_two_leaders_nor_a_new_one_repeat_a_notification) {
  AlertingCluster c;
  c.processes[1].isLeader = true;
  c.nodes[2].isUp = false;
  cr_expect_eq(c.run(40), "+node-down c;");
  c.processes[0].isLeader = false;
  c.restart(1);
  cr_expect_eq(c.run(40), "");
  c.processes[0].isLeader = c.nodes[2].isUp = true;
  cr_expect_eq(c.run(40), "-node-down c;");
}

Test(evaluation, a_threshold_alert_survives_a_restart_and_resolves_below_its_margin) {
  AlertingCluster c;
  c.processes[1].disk = 95;
  cr_expect_eq(c.run(61), "+disk b;");
  c.restart(1);
  cr_expect_eq(c.run(100), "");
  c.processes[1].disk = 86;
  cr_expect_eq(c.run(100), "");
  c.processes[1].disk = 84;
  cr_expect_eq(c.run(11), "-disk b;");
}

Test(evaluation, the_alerts_of_a_node_are_suppressed_while_it_is_down_and_end_with_its_removal) {
  AlertingCluster c;
  c.processes[2].disk = 95;
  cr_expect_eq(c.run(61), "+disk c;");
  c.nodes[2].isUp = false;
  cr_expect_eq(c.run(100), "+node-down c;");
  const std::string shown = base::encodeJson(shownAlerts(c.ledger, {}, {"c"}));
  cr_expect(shown.contains("node-down") && !shown.contains("disk"));
  c.nodes.pop_back();
  cr_expect_eq(c.run(11), "-node-down c;-disk c;");
}

Test(evaluation, what_all_nodes_see_is_one_alert_that_outlives_its_owner) {
  AlertingCluster c;
  c.rules["node-down"].isEnabled = false;
  c.certificates["shop"] = 0;
  cr_expect_eq(c.run(10), "+certificate shop;");
  c.nodes[0].isUp = false;
  c.processes[1].isLeader = true;
  cr_expect_eq(c.run(100), "");
  c.certificates.clear();
  cr_expect_eq(c.run(11), "-certificate shop;");
}

Test(evaluation, a_silence_delays_the_first_notification_and_never_hides_the_end_of_a_sent_one) {
  AlertingCluster c;
  c.silences = {{"", "certificate", "", c.now + 100}};
  c.certificates = {{"brief", 0}, {"long", 0}};
  cr_expect_eq(c.run(10), "");
  c.certificates.erase("brief");
  cr_expect_eq(c.run(90), "");
  cr_expect_eq(c.run(10), "+certificate long;");
  c.silences = {{"", "all", "", c.now + 100}};
  c.certificates.clear();
  cr_expect_eq(c.run(200), "-certificate long;");
}

Test(evaluation, disabling_or_removing_a_rule_resolves_its_alerts) {
  AlertingCluster c;
  c.rules["own"] = {true, "disk", 50};
  c.processes[0].disk = 95;
  cr_expect_eq(c.run(61), "+own a;+disk a;");
  c.rules["disk"].isEnabled = false;
  c.rules.erase("own");
  cr_expect_eq(c.run(11), "-disk a;-own a;");
}
