// The counts that `docker service ls`, the UI and the alerts show.

#include <criterion/criterion.h>

#include "test/workloads/services/service_stage.h"
#include "workloads/services/plan/plan.h"

using namespace services;
using namespace test;

Test(progress, a_task_on_a_lost_node_does_not_count_as_running) {
  ServiceStage world(serviceOf(specJson(R"({"Replicated":{"Replicas":1}})")));
  world.run(seconds(2));
  const std::string node = world.tasks.begin()->second.node;
  cr_expect_eq(progressOf(world.service, world.all()).running, 1);
  // Without a quorum, no leader changes the task.
  cr_expect_eq(progressOf(world.service, world.all(), {node}).running, 0);
  world.nodes[node] = {.isLost = true, .keeps = true, .takes = false};
  world.run(seconds(2));
  cr_expect_eq(world.count(State::running), 2);
  cr_expect_eq(progressOf(world.service, world.all()).running, 1);
}

Test(progress, a_global_service_is_degraded_only_if_all_its_nodes_are_lost) {
  ServiceStage world(serviceOf(specJson(R"({"Global":{}})")));
  world.run(seconds(2));
  const Progress some = progressOf(world.service, world.all(), {"a"});
  cr_expect(some.running == 2 && some.desired == 2);
  const Progress none = progressOf(world.service, world.all(), {"a", "b", "c"});
  cr_expect(none.running == 0 && none.desired == 3);
}

Test(progress, a_global_service_misses_a_task_that_is_not_restarted) {
  for (const bool isPaused : {false, true}) {
    ServiceStage world(serviceOf(specJson(R"({"Global":{}})")));
    world.service.asked.restart.condition = RestartPolicy::Condition::none;
    world.run(seconds(2));
    const std::string node = world.tasks.begin()->second.node;
    world.enter(world.tasks.begin()->second, State::failed);
    world.run(seconds(2));
    const Progress some = progressOf(world.service, world.all());
    cr_expect(some.running == 2 && some.desired == 3);
    world.nodes[node] = {.keeps = isPaused, .takes = false, .upSince = seconds(1)};
    world.run(seconds(2));
    cr_expect_eq(progressOf(world.service, world.all()).desired, 2);
  }
}

Test(progress, a_step_that_exits_with_0_completes_its_update) {
  auto step = [](const char* version, const char* more) {
    return std::string(R"({"Name":"seed","TaskTemplate":{"ContainerSpec":{"Image":")") + version +
           R"("},"RestartPolicy":{"Condition":"none"}})" + more + "}";
  };
  for (const char* ports : {"", R"(,"EndpointSpec":{"Ports":[{"TargetPort":80}]})"}) {
    ServiceStage world(serviceOf(step("one", ports)));
    for (int i = 0; i < 200; i++) {
      if (i == 50) world.write(step("two", ports));
      world.tick();
      for (auto& [id, task] : world.tasks) {
        if (task.state == State::running) world.enter(task, State::complete);
      }
    }
    const bool isServer = *ports != '\0';
    cr_expect_eq(world.count(State::complete), 2);
    cr_expect(world.service.status.state ==
              (isServer ? UpdateStatus::State::paused : UpdateStatus::State::completed));
    cr_expect_eq(progressOf(world.service, world.all()).completed, isServer ? 0 : 1);
  }
}

Test(progress, an_update_of_a_global_service_skips_a_paused_node_until_it_is_active) {
  ServiceStage world(serviceOf(specJson(R"({"Global":{}})")));
  world.run(seconds(2));
  const Task old = world.tasks.begin()->second;
  const PlanNode active = world.nodes[old.node];
  world.nodes[old.node].takes = false;
  world.nodes[old.node].isPaused = true;
  world.write(specJson(R"({"Global":{}})", "other"));
  world.run(seconds(60));
  cr_expect(world.service.status.state == UpdateStatus::State::completed);
  cr_expect(world.tasks.at(old.id).state == State::running);
  world.nodes[old.node] = active;
  world.run(seconds(60));
  cr_expect(isOver(world.tasks.at(old.id).state));
  cr_expect_eq(world.running().size(), 3);
}

Test(progress, the_only_writer_of_a_directory_stops_before_it_starts_on_another_node) {
  for (const bool isReadOnly : {false, true}) {
    ServiceStage world(serviceOf(
        std::string(R"({"Name":"db","TaskTemplate":{"ContainerSpec":{"Image":"busybox","Mounts":)"
                    R"([{"Type":"bind","Source":"/mnt/nfs","Target":"/data","ReadOnly":)") +
        (isReadOnly ? "true" : "false") + "}]}}}"));
    world.run(seconds(2));
    const Task old = world.tasks.begin()->second;
    world.nodes[old.node] = {.keeps = false, .takes = false};
    int most = 0;
    for (int i = 0; i < 200; i++) {
      world.tick();
      most = std::max(most, world.running()["1"]);
    }
    cr_expect_eq(most, isReadOnly ? 2 : 1);
    cr_expect(isOver(world.tasks.at(old.id).state) && world.running()["1"] == 1);
  }
}
