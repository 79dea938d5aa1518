#include "cluster/catalog/controller.h"

#include <criterion/criterion.h>

#include <stdexcept>

#include "test/runtime_stage.h"

using namespace std::chrono_literals;
using catalog::Controller;
using catalog::RunsOn;

namespace {

// Each pass takes `duration`, and the first `failures` of them throw.
struct Controlled : test::RuntimeStage {
  explicit Controlled(Controller::Options options)
      : controller(
            runtime, options, [this] { return reconcile(); }, [this] { resets++; }) {}

  base::Task<> reconcile() {
    passes++;
    cr_expect_eq(++running, 1, "passes overlap");
    if (duration > 0ms) co_await base::sleepFor(stage.loop, duration);
    running--;
    if (failures-- > 0) throw std::runtime_error("broken");
  }
  base::Task<> finishAfter(base::milliseconds time) {
    co_await base::sleepFor(stage.loop, time);
    finished++;
  }
  void setOtherUp(bool isUp) {
    nodes.isOtherUp = isUp;
    feed.nodesChanged();
  }

  base::milliseconds duration{0};
  int passes = 0, running = 0, resets = 0, failures = 0, finished = 0;
  Controller controller;
};

}  // namespace

Test(controller, runs_one_pass_for_changes_that_arrive_together) {
  Controlled house({.name = "test", .runsOn = RunsOn::demand, .delay = 50ms});
  for (int i = 0; i < 3; i++) house.controller.wake();
  house.wait(40ms);
  cr_expect_eq(house.passes, 0);
  house.wait(5s);
  cr_expect_eq(house.passes, 1);
}

Test(controller, settles_only_after_a_pass_that_began_after_the_change) {
  Controlled house({.name = "test", .runsOn = RunsOn::demand});
  house.duration = 100ms;
  house.controller.wake();
  house.wait(50ms);
  house.controller.wake();
  house.controller.wake();
  house.stage.run(house.controller.settled());
  cr_expect_eq(house.passes, 2);
  cr_expect_eq(house.running, 0);
}

Test(controller, keeps_the_earliest_deadline) {
  Controlled house({.name = "test", .runsOn = RunsOn::demand});
  for (base::milliseconds delay : {900ms, 200ms, 600ms}) house.controller.wakeAfter(delay);
  house.wait(250ms);
  cr_expect_eq(house.passes, 1);
  house.wait(5s);
  cr_expect_eq(house.passes, 1);
}

Test(controller, resyncs_only_in_a_cluster_and_cancels_tasks_on_leaving) {
  Controlled house({.name = "test", .resync = 1s});
  house.controller.wake();
  house.stage.run(house.controller.settled());
  cr_expect_eq(house.passes, 0);
  house.feed.entered({});
  house.wait(2'500ms);
  cr_expect_eq(house.passes, 3);
  house.controller.spawn(house.finishAfter(1s));
  house.feed.exited();
  house.wait(5s);
  cr_expect_eq(house.passes, 3);
  cr_expect_eq(house.resets, 1);
  cr_expect_eq(house.finished, 0);
}

Test(controller, of_a_host_cleans_up_once_after_leaving) {
  Controlled house({.name = "test", .runsOn = RunsOn::everyHost, .resync = 1s});
  house.feed.entered({});
  house.wait(500ms);
  house.feed.exited();
  house.wait(5s);
  cr_expect_eq(house.passes, 2);
}

Test(controller, of_the_leader_waits_for_its_grace_and_lets_tasks_finish) {
  Controlled house({.name = "test", .runsOn = RunsOn::leader, .grace = 1s});
  house.nodes.own = 'b';
  house.feed.entered({});
  house.wait(3s);
  house.setOtherUp(false);
  house.wait(900ms);
  cr_expect_eq(house.passes, 0);
  house.wait(200ms);
  cr_expect_eq(house.passes, 1);
  house.controller.spawn(house.finishAfter(1s));
  house.setOtherUp(true);
  house.controller.wake();
  house.wait(2s);
  cr_expect_eq(house.passes, 1);
  cr_expect_eq(house.resets, 1);
  cr_expect_eq(house.finished, 1);
}

Test(controller, follows_the_service_leader) {
  Controlled house({.name = "test", .runsOn = RunsOn::serviceLeader});
  house.feed.entered({});
  house.wait(1s);
  cr_expect_eq(house.passes, 0);
  house.leadership.setServiceLeader(true);
  house.wait(1s);
  house.leadership.setServiceLeader(false);
  cr_expect_eq(house.passes, 1);
  cr_expect_eq(house.resets, 1);
}

Test(controller, wakes_for_the_status_of_a_node_and_not_for_its_load) {
  Controlled house({.name = "test"});
  house.feed.entered({});
  house.feed.nodesChanged();
  house.wait(1s);
  const int before = house.passes;
  house.nodes.containers++;
  house.feed.nodesChanged();
  house.wait(1s);
  cr_expect_eq(house.passes, before);
  house.setOtherUp(false);
  house.wait(10ms);
  cr_expect_eq(house.passes, before + 1);
}

Test(controller, counts_a_failed_pass_and_retries_with_backoff) {
  Controlled house({.name = "test"});
  house.failures = 2;
  house.feed.entered({});
  house.wait(2'500ms);
  cr_expect_eq(house.passes, 2);
  house.wait(5s);
  cr_expect_eq(house.passes, 3);
  cr_expect_eq(house.metrics.counters.at("drover_controller_errors_total")(), 2);
  cr_expect_eq(house.metrics.counters.at("drover_controller_passes_total")(), 3);
}

Test(leadership, needs_more_than_half_for_a_quorum_and_all_records_to_be_synced) {
  test::RuntimeStage house;
  const base::Time deadline = house.stage.loop.now() + 1s;
  cr_expect(house.leadership.hasQuorum() && !house.leadership.isDegraded());
  house.nodes.isOtherUp = false;
  cr_expect(house.leadership.isLeader() && !house.leadership.hasQuorum());
  cr_expect_not(house.leadership.isSynced(deadline));
  house.wait(1s);
  cr_expect(house.leadership.isSynced(deadline));
  house.nodes.isComplete = true;
  cr_expect(house.leadership.isSynced(base::Time::max()));
}
