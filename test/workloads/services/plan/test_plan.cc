// What is done next for a service, and what comes of it in a world of chance.

#include "workloads/services/plan/plan.h"

#include <criterion/criterion.h>

#include "test/seeds.h"
#include "test/workloads/services/service_stage.h"

using namespace services;
using namespace test;

namespace {

constexpr const char* three = R"({"Replicated":{"Replicas":3}})";

std::string updating(const char* how) {
  return std::string(R"(,"UpdateConfig":)") + how;
}

}  // namespace

Test(plan, makes_what_is_missing_and_drops_what_is_too_much) {
  ServiceStage world(serviceOf(specJson(three)));
  world.run(seconds(2));
  cr_expect_eq(world.running().size(), 3);
  world.write(specJson(R"({"Replicated":{"Replicas":5}})"));
  world.run(seconds(2));
  cr_expect_eq(world.running().size(), 5);
  cr_expect(world.service.status.state == UpdateStatus::State::none, "a scaling is no update");
  world.write(specJson(R"({"Replicated":{"Replicas":0}})"));
  world.run(seconds(2));
  cr_expect(world.tasks.empty());
}

Test(plan, starts_one_that_has_ended_again_after_its_delay) {
  ServiceStage world(serviceOf(specJson(R"({"Replicated":{"Replicas":1}})")));
  world.run(seconds(2));
  Task& first = world.tasks.begin()->second;
  world.enter(first, State::failed);
  world.tick();
  world.tick();
  cr_expect_eq(world.tasks.size(), 2);
  cr_expect(world.running().empty(), "not before a second");
  world.run(seconds(2));
  cr_expect_eq(world.running().size(), 1);
}

Test(plan, restarts_no_more_often_than_it_may) {
  std::string spec = R"({"Name":"w","TaskTemplate":{"ContainerSpec":{"Image":"i","Args":["bad"]},)"
                     R"("RestartPolicy":{"Condition":"on-failure","MaxAttempts":2,"Delay":0}}})";
  ServiceStage world(serviceOf(spec));
  world.run(seconds(20));
  cr_expect_eq(world.tasks.size(), 3, "the first and two more");
  cr_expect_eq(world.count(State::failed), 3);
}

Test(plan, what_ends_well_is_followed_by_another_one_only_if_that_is_asked_for) {
  for (const char* condition : {"any", "on-failure", "none"}) {
    std::string spec = R"({"Name":"w","TaskTemplate":{"ContainerSpec":{"Image":"i"},)"
                       R"("RestartPolicy":{"Delay":0,"Condition":")" +
                       std::string(condition) + "\"}}}";
    ServiceStage world(serviceOf(spec));
    world.run(seconds(1));
    world.enter(world.tasks.begin()->second, State::complete);
    world.run(seconds(1));
    cr_expect_eq(world.running().size(), condition == std::string("any") ? 1 : 0, "%s", condition);
  }
}

Test(plan, replaces_the_tasks_of_a_host_that_is_lost) {
  ServiceStage world(serviceOf(specJson(three)));
  world.run(seconds(2));
  std::string lost = world.tasks.begin()->second.node;
  world.nodes[lost] = {.isLost = true, .keeps = true, .takes = false};
  world.run(seconds(2));
  cr_expect_eq(world.running().size(), 3);
  // What comes back with the host is stopped.
  world.nodes[lost] = {};
  world.run(seconds(5));
  for (const auto& [place, count] : world.running()) cr_expect_eq(count, 1, "%s", place.c_str());
}

Test(plan, whoever_follows_one_that_does_not_end_waits_for_that) {
  ServiceStage world(serviceOf(specJson(R"({"Replicated":{"Replicas":1}})")));
  world.run(seconds(2));
  Task& old = world.tasks.begin()->second;
  old.desired = Desired::shutdown;
  // It was to follow, on a node that did not answer.
  Task next = old;
  next.id = "next";
  next.state = State::rejected;
  next.created += seconds(1);
  world.tasks[next.id] = next;
  Plan plan = world.plan();
  cr_assert_eq(plan.orders.size(), 1);
  cr_expect(plan.orders[0].what == Order::What::make && plan.orders[0].waits);
  world.nodes[old.node].isLost = true;
  plan = world.plan();
  cr_assert_eq(plan.orders.size(), 1);
  cr_expect_not(plan.orders[0].waits);
}

Test(plan, tasks_leave_a_drained_node_when_others_have_their_place) {
  ServiceStage world(serviceOf(specJson(three)));
  world.run(seconds(2));
  std::string drained = world.tasks.begin()->second.node;
  world.nodes[drained] = {.isLost = false, .keeps = false, .takes = false};
  for (int i = 0; i < 50; i++) {
    world.tick();
    cr_expect_eq(world.running().size(), 3, "no place is ever empty");
  }
  for (const auto& [id, task] : world.tasks)
    cr_expect(!isLive(task) || task.node != drained, "%s", id.c_str());
}

Test(plan, a_task_on_a_drained_node_overlaps_with_its_replacement_for_a_second) {
  ServiceStage world(serviceOf(specJson(R"({"Replicated":{"Replicas":1}})")));
  world.run(seconds(2));
  const Task& old = world.tasks.begin()->second;
  world.nodes[old.node] = {.isLost = false, .keeps = false, .takes = false};
  for (int i = 0; i < 50 && world.count(State::running) < 2; i++) world.tick();
  for (int i = 0; i < 8; i++) world.tick();
  cr_expect(isWanted(old));
  world.run(seconds(1));
  cr_expect_not(isWanted(old));
}

Test(plan, tasks_move_to_nodes_that_join_if_that_is_asked_for) {
  for (bool asks : {false, true}) {
    const char* labels = asks ? R"(,"Labels":{"io.drover.rebalance.after":"2s"})" : "";
    ServiceStage world(serviceOf(specJson(R"({"Replicated":{"Replicas":6}})", "sleep", labels)));
    world.nodes = {{"a", {}}};
    world.run(seconds(2));
    world.nodes = {{"a", {}}, {"b", {}}, {"c", {}}, {"d", {}}};
    world.fullNode = "b";
    for (int i = 0; i < 600; i++) {
      world.tick();
      cr_assert_eq(world.running().size(), 6, "no place is ever empty");
    }
    std::map<std::string, int> perNode, even{{"a", 2}, {"c", 2}, {"d", 2}}, asBefore{{"a", 6}};
    for (const auto& [id, task] : world.tasks) {
      if (task.state == State::running) perNode[task.node]++;
    }
    cr_expect(perNode == (asks ? even : asBefore));
  }
}

Test(plan, who_has_to_leave_goes_also_if_there_is_no_other_node) {
  ServiceStage world(serviceOf(specJson(R"({"Replicated":{"Replicas":1}})")));
  world.run(seconds(2));
  for (auto& [id, node] : world.nodes) node.keeps = node.takes = false;
  world.tick();
  for (auto& [id, task] : world.tasks)
    if (task.state == State::pending) task.error = "no suitable node";
  world.run(seconds(2));
  cr_expect(world.running().empty());
}

Test(plan, a_global_service_has_one_task_on_each_node_that_takes_it) {
  ServiceStage world(serviceOf(specJson(R"({"Global":{}})")));
  world.nodes["c"].takes = world.nodes["c"].keeps = false;
  world.run(seconds(2));
  cr_expect(world.running() == (std::map<std::string, int>{{"a", 1}, {"b", 1}}));
  world.nodes["c"] = world.nodes["d"] = {};
  world.nodes["a"].takes = world.nodes["a"].keeps = false;
  world.run(seconds(3));
  cr_expect(world.running() == (std::map<std::string, int>{{"b", 1}, {"c", 1}, {"d", 1}}));
}

Test(plan, an_update_replaces_no_more_at_a_time_than_it_may) {
  struct Case {
    const char* how;
    size_t least;  // that run all the time, of 6
    int most;      // in one place
  };
  for (const Case& each : {Case{R"({"Parallelism":2})", 4, 1}, Case{R"({"Parallelism":1})", 5, 1},
                           Case{R"({"Parallelism":3,"Order":"start-first"})", 6, 2}}) {
    std::string six = R"({"Replicated":{"Replicas":6}})";
    ServiceStage world(serviceOf(specJson(six, "one", updating(each.how))));
    world.run(seconds(3));
    world.write(specJson(six, "two", updating(each.how)));
    bool wasUpdating = false;
    for (int i = 0; i < 600 && world.service.status.state != UpdateStatus::State::completed; i++) {
      world.tick();
      wasUpdating = wasUpdating || world.service.status.isUnderWay();
      cr_assert_geq(world.running().size(), each.least, "%s", each.how);
      for (const auto& [place, count] : world.running())
        cr_assert_leq(count, each.most, "%s, place %s", each.how, place.c_str());
    }
    cr_expect(wasUpdating && world.service.status.state == UpdateStatus::State::completed);
    for (const auto& [id, task] : world.tasks)
      cr_expect(!isLive(task) || task.revision == world.service.revision);
  }
}

Test(plan, an_update_waits_for_a_word_after_its_canaries) {
  auto spec = [](const char* args) {
    std::string json = specJson(R"({"Replicated":{"Replicas":5}})", args,
                                updating(R"({"Parallelism":2,"Monitor":1000000000})"));
    const std::string image = R"("Image":"busybox")";
    return json.replace(json.find(image), image.size(),
                        image + R"(,"Labels":{"io.drover.update.canary":"1"})");
  };
  ServiceStage world(serviceOf(spec("one")));
  world.run(seconds(3));
  world.write(spec("two"));
  world.run(seconds(20));
  auto updated = [&] {
    return std::count_if(world.tasks.begin(), world.tasks.end(), [&](const auto& each) {
      return isLive(each.second) && each.second.revision == world.service.revision;
    });
  };
  cr_expect(world.service.status.isPaused() && has(world.service.status.message, "1 of 5"), "%s",
            world.service.status.message.c_str());
  cr_expect_eq(updated(), 1);
  world.service.status = {};  // as the next `docker service update` does
  world.run(seconds(30));
  cr_expect_eq(updated(), 5);
  cr_expect(world.service.status.state == UpdateStatus::State::completed);
}

Test(plan, a_delay_is_waited_for_between_tasks) {
  std::string how = updating(R"({"Parallelism":1,"Delay":10000000000})");
  ServiceStage world(serviceOf(specJson(three, "one", how)));
  world.run(seconds(2));
  world.write(specJson(three, "two", how));
  auto updated = [&] {
    return std::count_if(world.tasks.begin(), world.tasks.end(), [&](const auto& each) {
      return each.second.revision == world.service.revision;
    });
  };
  world.run(seconds(8));
  cr_expect_eq(updated(), 1);
  world.run(seconds(10));
  cr_expect_eq(updated(), 2);
}

Test(plan, a_bad_update_pauses_or_goes_back_and_leaves_good_tasks_alone) {
  for (const char* action : {"pause", "rollback", "continue"}) {
    for (const char* order : {"stop-first", "start-first"}) {
      std::string how = updating((std::string(R"({"Parallelism":1,"FailureAction":")") + action +
                                  R"(","Order":")" + order + "\"}")
                                     .c_str());
      ServiceStage world(serviceOf(specJson(three, "good", how)));
      world.run(seconds(2));
      std::map<std::string, Task> before = world.tasks;
      world.write(specJson(three, "bad", how));
      world.run(seconds(30));
      size_t kept = 0;
      for (const auto& [id, task] : before) {
        auto now = world.tasks.find(id);
        kept += now != world.tasks.end() && now->second.state == State::running;
      }
      UpdateStatus::State state = world.service.status.state;
      std::string what = std::string(action) + " " + order;
      if (action == std::string("pause")) {
        cr_expect(state == UpdateStatus::State::paused, "%s", what.c_str());
        cr_expect_eq(kept, order == std::string("stop-first") ? 2 : 3, "%s", what.c_str());
        cr_expect(world.service.status.message.find("due to failure") != std::string::npos);
      } else if (action == std::string("rollback")) {
        cr_expect(state == UpdateStatus::State::rollbackCompleted, "%s", what.c_str());
        cr_expect_eq(kept, order == std::string("stop-first") ? 2 : 3, "%s", what.c_str());
        cr_expect_eq(world.running().size(), 3);
      }
    }
  }
}

Test(plan, failures_up_to_the_ratio_are_borne) {
  std::string how = updating(R"({"Parallelism":1,"MaxFailureRatio":0.5})");
  ServiceStage world(serviceOf(specJson(three, "one", how)));
  world.run(seconds(2));
  world.write(specJson(three, "two", how));
  bool hasFailed = false;
  for (int i = 0; i < 400; i++) {
    world.tick();
    for (auto& [id, task] : world.tasks) {
      bool isFirst =
          !hasFailed && task.revision == world.service.revision && task.state == State::running;
      if (!isFirst) continue;
      world.enter(task, State::failed);
      hasFailed = true;
    }
  }
  cr_expect(hasFailed && world.service.status.state == UpdateStatus::State::completed);
}

Test(plan, a_task_that_never_runs_fails_its_update_in_the_end) {
  ServiceStage world(serviceOf(specJson(three, "one")));
  world.run(seconds(2));
  for (auto& [id, node] : world.nodes) node.takes = false;
  world.write(specJson(three, "two"));
  world.run(seconds(60));
  cr_expect(world.service.status.state == UpdateStatus::State::updating);
  cr_expect_eq(world.running().size(), 3, "no task stops before its successor has a node");
  world.run(seconds(600));
  cr_expect(world.service.status.state == UpdateStatus::State::paused);
}

Test(plan, a_job_runs_until_so_many_have_ended_well) {
  std::string mode = R"({"ReplicatedJob":{"MaxConcurrent":2,"TotalCompletions":5}})";
  ServiceStage world(serviceOf(specJson(mode)));
  size_t most = 0;
  for (int i = 0; i < 300; i++) {
    world.tick();
    most = std::max(most, world.running().size());
    for (auto& [id, task] : world.tasks) {
      // Some fail before.
      if (task.state == State::running && world.random() % 4 == 0)
        world.enter(task, world.random() % 3 ? State::complete : State::failed);
    }
  }
  cr_expect_eq(most, 2);
  cr_expect_eq(world.count(State::complete), 5);
  Progress progress = progressOf(world.service, world.all());
  cr_expect(progress.completed == 5 && progress.desired == 2 && progress.running == 0);
  // Any change has it done once more.
  world.write(specJson(mode, "again"));
  world.run(seconds(1));
  cr_expect_eq(world.running().size(), 2);
  cr_expect_eq(progressOf(world.service, world.all()).completed, 0);
}

Test(plan, a_global_job_runs_once_on_each_node) {
  ServiceStage world(serviceOf(specJson(R"({"GlobalJob":{}})")));
  for (int i = 0; i < 50; i++) {
    world.tick();
    for (auto& [id, task] : world.tasks)
      if (task.state == State::running) world.enter(task, State::complete);
  }
  cr_expect_eq(world.count(State::complete), 3);
  world.nodes["d"] = {};
  world.run(seconds(2));
  cr_expect(world.running() == (std::map<std::string, int>{{"d", 1}}));
}

Test(plan, keeps_a_few_tasks_that_have_ended) {
  ServiceStage world(serviceOf(specJson(R"({"Replicated":{"Replicas":1}})", "bad")));
  world.run(seconds(60));
  cr_expect_eq(world.count(State::failed), 5);
}

// Whatever happens, what is left alone becomes what the spec says, and no place has two tasks but
// for a moment.
Test(plan, comes_to_what_the_spec_says_from_wherever_it_is) {
  const std::vector<std::string> updates = {
      R"({"Parallelism":1})", R"({"Parallelism":2,"Order":"start-first"})",
      R"({"Parallelism":0,"FailureAction":"rollback"})",
      R"({"Parallelism":3,"FailureAction":"continue","Delay":500000000})"};
  const unsigned long seeds = test::seedCount(300);
  for (unsigned seed = 1; seed <= seeds; seed++) {
    const char* labels = seed % 2 ? "" : R"(,"Labels":{"io.drover.rebalance.after":"1s"})";
    ServiceStage world(serviceOf(specJson(three, "zero")), seed);
    auto draw = [&](size_t below) { return world.random() % below; };
    for (int i = 0; i < 400; i++) {
      if (draw(40) == 0) {
        std::string mode = R"({"Replicated":{"Replicas":)" + std::to_string(draw(7)) + "}}";
        std::string args = draw(5) == 0 ? "bad" : "args" + std::to_string(draw(4));
        world.write(specJson(mode, args, updating(updates[draw(updates.size())].c_str()) + labels));
      }
      if (draw(50) == 0) {
        PlanNode& node = std::next(world.nodes.begin(), static_cast<long>(draw(3)))->second;
        node.isLost = draw(3) == 0;
        node.takes = !node.isLost && draw(3) != 0;
        node.keeps = node.takes || draw(2) == 0;
      }
      if (draw(20) == 0 && !world.tasks.empty()) {
        auto task = std::next(world.tasks.begin(), static_cast<long>(draw(world.tasks.size())));
        if (task->second.state == State::running) world.enter(task->second, State::failed);
      }
      world.tick();
    }
    for (auto& [id, node] : world.nodes) node = {};
    world.write(specJson(three, "last", updating(updates[draw(updates.size())].c_str()) + labels));
    world.run(seconds(120));
    cr_assert_eq(world.running().size(), 3, "seed %u", seed);
    for (const auto& [id, task] : world.tasks) {
      if (task.state != State::running) continue;
      cr_assert_eq(task.revision, world.service.revision, "seed %u, %s", seed, id.c_str());
      cr_assert_eq(world.running()[std::to_string(task.slot)], 1, "seed %u", seed);
    }
    cr_assert(world.service.status.state == UpdateStatus::State::completed ||
                  world.service.status.state == UpdateStatus::State::none,
              "seed %u", seed);
    cr_assert(world.plan().orders.empty(), "seed %u: nothing is left to do", seed);
  }
}
