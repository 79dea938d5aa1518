// An update prepares each new task before it stops the old one.

#include <criterion/criterion.h>

#include "test/workloads/services/service_stage.h"
#include "workloads/services/plan/plan.h"

using namespace services;
using namespace test;

namespace {

constexpr const char* oneReplica = R"({"Replicated":{"Replicas":1}})";

ServiceStage runningWorld(const char* mode, const std::string& more = "") {
  ServiceStage world(serviceOf(specJson(mode, "first", more)));
  world.run(seconds(2));
  return world;
}

}  // namespace

Test(preparation, the_old_task_runs_during_a_slow_pull_and_stops_before_the_new_one_starts) {
  ServiceStage world = runningWorld(oneReplica);
  const Task& old = world.tasks.begin()->second;
  world.isPulling = true;
  world.write(specJson(oneReplica, "second"));
  world.run(seconds(120));
  cr_expect(isLive(old));
  world.isPulling = false;
  for (int i = 0; i < 100; i++) {
    world.tick();
    cr_assert_leq(world.count(State::running), 1);
  }
  cr_expect(old.state == State::shutdown);
  cr_expect(world.service.status.state == UpdateStatus::State::completed);
}

Test(preparation, a_rejected_task_stops_nothing_whatever_the_failure_action) {
  for (const char* mode : {oneReplica, R"({"Global":{}})"}) {
    for (const std::string action : {"pause", "rollback", "continue"}) {
      const std::string how = R"(,"UpdateConfig":{"FailureAction":")" + action + "\"}";
      ServiceStage world = runningWorld(mode, how);
      const std::map<std::string, Task> before = world.tasks;
      world.write(specJson(mode, "missing", how));
      world.run(seconds(60));
      for (const auto& [id, task] : before)
        cr_expect(isLive(world.tasks.at(id)), "%s %s", mode, action.c_str());
      cr_expect_leq(world.made, 8 * static_cast<int>(before.size()), "attempts back off");
    }
  }
}

Test(preparation, the_pause_after_rejections_ends_when_a_node_comes_up) {
  ServiceStage world(serviceOf(specJson(oneReplica, "missing")));
  world.run(seconds(200));
  for (const int made = world.made; world.made == made;) world.tick();
  const int made = world.made;
  world.run(seconds(15));
  cr_assert_eq(world.made, made);
  world.nodes.begin()->second.upSince = world.now;
  world.run(seconds(1));
  cr_expect_gt(world.made, made);
}

Test(preparation, constraints_that_no_node_meets_stop_nothing) {
  ServiceStage world = runningWorld(oneReplica);
  const Task& old = world.tasks.begin()->second;
  world.service.asked.constraints = {"node.labels.disk==sdd"};
  for (auto& [id, node] : world.nodes) node.keeps = node.takes = false;
  world.tick();
  for (auto& [id, task] : world.tasks) {
    if (task.state == State::pending) task.error = "no suitable node";
  }
  world.run(seconds(60));
  cr_expect(isLive(old));
  for (auto& [id, node] : world.nodes) node = {};
  world.run(seconds(5));
  cr_expect(isLive(old));
  cr_expect_eq(world.count(State::running), 1);
}

Test(preparation, an_update_that_changes_the_node_pauses_after_its_first_failure) {
  constexpr const char* three = R"({"Replicated":{"Replicas":3}})";
  ServiceStage world = runningWorld(three);
  world.write(specJson(three, "bad"));
  world.service.asked.constraints = {"node.hostname==d"};
  for (auto& [id, node] : world.nodes) node.keeps = node.takes = false;
  world.nodes["d"] = {};
  world.run(seconds(20));
  cr_expect(world.service.status.isPaused());
  const auto countOld = [&world] {
    return std::ranges::count_if(world.tasks, [&world](const auto& each) {
      return isLive(each.second) && each.second.revision != world.service.revision;
    });
  };
  cr_expect_eq(countOld(), 2);
}

Test(preparation, a_failed_update_that_continues_stops_no_further_task) {
  constexpr const char* two = R"({"Replicated":{"Replicas":2}})";
  ServiceStage world = runningWorld(two);
  world.write(specJson(two, "bad"));
  for (int attempt = 0; attempt < 5; attempt++) {
    world.run(seconds(20 + attempt));
    cr_expect(world.service.status.isPaused(), "attempt %d", attempt);
    const auto isOld = [&world](const auto& each) {
      return isLive(each.second) && each.second.revision != world.service.revision;
    };
    cr_expect_eq(std::ranges::count_if(world.tasks, isOld), 1, "attempt %d", attempt);
    world.service.status = {};
  }
}

Test(preparation, a_slot_that_a_paused_update_has_not_reached_keeps_its_version) {
  constexpr const char* two = R"({"Replicated":{"Replicas":2}})";
  ServiceStage world = runningWorld(two);
  const std::string earlier = world.service.revision;
  world.write(specJson(two, "bad"));
  world.run(seconds(20));
  const auto isOld = [&earlier](const auto& each) {
    return isLive(each.second) && each.second.revision == earlier;
  };
  const Task survivor = std::ranges::find_if(world.tasks, isOld)->second;
  world.nodes[survivor.node] = {.keeps = false, .takes = false, .isDrained = true};
  world.run(seconds(20));
  cr_assert_eq(std::ranges::count_if(world.tasks, isOld), 1);
  cr_expect(std::ranges::find_if(world.tasks, isOld)->second.node != survivor.node);
}

Test(preparation, after_a_rejected_update_the_previous_version_is_restarted) {
  ServiceStage world = runningWorld(oneReplica);
  Task& old = world.tasks.begin()->second;
  const std::string revision = old.revision;
  world.write(specJson(oneReplica, "missing"));
  world.run(seconds(5));
  world.enter(old, State::failed);
  world.run(seconds(10));
  cr_assert_eq(world.count(State::running), 1);
  cr_expect(world.tasks.rbegin()->second.revision == revision);
  cr_expect(world.service.status.state == UpdateStatus::State::paused);
}

Test(preparation, a_version_that_was_rolled_back_is_not_restarted_after_a_rejected_update) {
  const std::string startFirst = R"(,"UpdateConfig":{"Order":"start-first"})";
  ServiceStage world = runningWorld(oneReplica, startFirst);
  Task& old = world.tasks.begin()->second;
  const std::string revision = old.revision;
  Task failed = old;
  world.write(specJson(oneReplica, "bad", startFirst));
  failed.id += "-failed";
  failed.revision = world.service.revision;
  failed.created = world.now;
  failed.state = State::failed;
  failed.desired = Desired::shutdown;
  world.tasks[failed.id] = failed;
  world.write(specJson(oneReplica, "first", startFirst));
  world.run(seconds(2));
  world.write(specJson(oneReplica, "missing", startFirst));
  world.run(seconds(5));
  world.enter(old, State::failed);
  world.run(seconds(10));
  cr_assert_eq(world.count(State::running), 1);
  for (const auto& [id, task] : world.tasks)
    cr_expect(task.state != State::running || task.revision == revision);
}

Test(preparation, a_worker_that_fails_during_a_paused_update_is_restarted_as_it_was) {
  ServiceStage world = runningWorld(oneReplica);
  Task& old = world.tasks.begin()->second;
  const std::string revision = old.revision;
  world.write(specJson(oneReplica, "missing"));
  world.service.asked.restart.condition = RestartPolicy::Condition::onFailure;
  world.service.asked.isStep = true;
  world.run(seconds(5));
  world.enter(old, State::failed);
  world.run(seconds(10));
  cr_assert_eq(world.count(State::running), 1);
  cr_expect(world.tasks.rbegin()->second.revision == revision);
}

Test(preparation, a_version_that_has_started_is_not_replaced_with_the_previous_one) {
  ServiceStage world = runningWorld(oneReplica);
  world.write(specJson(oneReplica, "bad"));
  world.run(seconds(10));
  cr_expect(world.service.status.state == UpdateStatus::State::paused);
  cr_expect(world.tasks.rbegin()->second.revision == world.service.revision);
}

Test(preparation, a_version_that_outlived_a_start_first_update_survives_its_task) {
  const std::string startFirst = R"(,"UpdateConfig":{"Order":"start-first"})";
  for (const std::string event : {"crash", "drain", "loss"}) {
    ServiceStage world = runningWorld(oneReplica, startFirst);
    Task& old = world.tasks.begin()->second;
    const std::string revision = old.revision;
    world.write(specJson(oneReplica, "bad", startFirst));
    world.run(seconds(10));
    cr_assert(isLive(old));
    if (event == "crash") world.enter(old, State::failed);
    if (event == "drain")
      world.nodes[old.node] = {.keeps = false, .takes = false, .isDrained = true};
    if (event == "loss") world.nodes[old.node] = {.isLost = true, .takes = false};
    world.run(seconds(20));
    const Task& last = world.tasks.rbegin()->second;
    cr_expect(last.revision == revision && last.state == State::running, "%s", event.c_str());
    cr_expect(world.service.status.isPaused());
  }
}

Test(preparation, the_earlier_version_returns_after_a_start_first_task_ends_while_monitored) {
  const std::string startFirst = R"(,"UpdateConfig":{"Order":"start-first","Monitor":5000000000})";
  for (const State end : {State::failed, State::complete}) {
    ServiceStage world = runningWorld(oneReplica, startFirst);
    const Task& old = world.tasks.begin()->second;
    world.write(specJson(oneReplica, "second", startFirst));
    world.run(seconds(4));
    cr_assert(!isLive(old));
    world.enter(world.tasks.rbegin()->second, end);
    world.run(seconds(2));
    const Task& last = world.tasks.rbegin()->second;
    cr_expect(last.revision == old.revision && last.state == State::running);
    cr_expect_eq(world.tasks.size(), 3);
    cr_expect(world.service.status.isPaused());
  }
}

Test(preparation, a_scale_down_removes_the_unverified_version_first) {
  constexpr const char* two = R"({"Replicated":{"Replicas":2}})";
  const std::string slow =
      R"(,"UpdateConfig":{"Parallelism":1,"Delay":20000000000,"Monitor":20000000000})";
  for (const bool isCanary : {false, true}) {
    ServiceStage world = runningWorld(two, slow);
    world.write(specJson(two, "second", slow));
    world.service.asked.canaries = isCanary ? 1 : 0;
    world.run(seconds(isCanary ? 40 : 5));
    world.service.asked.replicas = 1;
    const Order first = world.plan().orders.at(0);
    cr_expect(first.what == Order::What::remove);
    cr_expect(world.tasks.at(first.task).revision == world.service.revision);
  }
}

Test(preparation, a_rollback_pauses_if_the_task_that_it_brings_back_fails) {
  const std::string policy =
      R"(,"UpdateConfig":{"FailureAction":"rollback","Monitor":5000000000},"RollbackConfig":{"Monitor":20000000000})";
  ServiceStage world = runningWorld(oneReplica, policy);
  world.write(specJson(oneReplica, "bad", policy));
  world.run(seconds(10));
  cr_assert(world.service.status.state == UpdateStatus::State::rollbackStarted);
  world.enter(world.tasks.rbegin()->second, State::failed);
  world.run(seconds(1));
  cr_expect(world.service.status.state == UpdateStatus::State::rollbackPaused);
}

Test(preparation, the_later_version_returns_if_a_start_first_rollback_fails_within_its_monitor) {
  const std::string policy =
      R"(,"UpdateConfig":{"Monitor":5000000000},"RollbackConfig":{"Order":"start-first","Monitor":30000000000})";
  ServiceStage world = runningWorld(oneReplica, policy);
  world.write(specJson(oneReplica, "second", policy));
  world.run(seconds(20));
  const std::string second = world.service.revision;
  world.write(specJson(oneReplica, "first", policy));
  world.service.status = {UpdateStatus::State::rollbackStarted, world.now, Instant(0), "", 1};
  world.run(seconds(10));
  world.enter(world.tasks.rbegin()->second, State::failed);
  world.run(seconds(10));
  cr_expect(world.service.status.state == UpdateStatus::State::rollbackPaused);
  const Task& last = world.tasks.rbegin()->second;
  cr_expect(last.revision == second && last.state == State::running);
}

Test(preparation, a_paused_update_to_a_version_that_ran_earlier_leaves_the_running_task) {
  ServiceStage world = runningWorld(oneReplica);
  world.write(specJson(oneReplica, "second"));
  world.run(seconds(20));
  const Task& running = world.tasks.rbegin()->second;
  world.write(specJson(oneReplica, "first"));
  world.service.status.state = UpdateStatus::State::paused;
  cr_assert(!world.tasks.begin()->second.container.empty());
  Task waiting;
  waiting.id = "waiting";
  waiting.slot = running.slot;
  waiting.revision = world.service.revision;
  waiting.created = world.now;
  waiting.desired = Desired::ready;
  waiting.state = State::pending;
  world.tasks[waiting.id] = waiting;
  const Order first = world.plan().orders.at(0);
  cr_expect(first.what == Order::What::stop && first.task == waiting.id);
  world.tasks.erase(waiting.id);
  world.enter(world.tasks.at(running.id), State::failed);
  cr_expect(world.plan().orders.at(0).revision == running.revision);
}
