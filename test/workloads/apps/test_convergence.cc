// When a revision has succeeded or failed.

#include "workloads/apps/model/convergence.h"

#include <criterion/criterion.h>

#include "workloads/services/plan/places.h"

using namespace apps;
using namespace std::chrono_literals;

namespace {

using TaskState = services::State;

// One task for each state, created a second apart from 100 s on. Only the last is wanted.
ServiceProgress observe(const std::vector<TaskState>& states, std::chrono::seconds now,
                        std::string reachProblem = {}) {
  services::Service service;
  service.asked.name = "web";
  std::vector<services::Task> tasks(states.size());
  std::vector<const services::Task*> pointers;
  for (size_t i = 0; i < tasks.size(); i++) {
    tasks[i].state = states[i];
    tasks[i].created = tasks[i].changed = tasks[i].ran = 100s + std::chrono::seconds(i);
    tasks[i].error = "exit 1";
    if (i + 1 < tasks.size()) tasks[i].desired = services::Desired::shutdown;
    pointers.push_back(&tasks[i]);
  }
  return progressOf(service, pointers, {100s, now, true, true, {}, std::move(reachProblem)});
}

bool isFinal(const std::vector<ServiceProgress>& all) {
  return verdictOf(all).isFinal;
}

}  // namespace

Test(convergence, a_new_task_must_run_for_the_monitor_period) {
  cr_expect(!isFinal({observe({TaskState::running}, 104s)}));
  cr_expect(isFinal({observe({TaskState::running}, 105s)}));
}

Test(convergence, a_task_is_not_ready_until_its_node_is_known_to_meet_new_constraints) {
  services::Service service;
  service.asked.constraints = {"node.hostname==b"};
  services::Task task;
  task.state = TaskState::running;
  const std::vector<const services::Task*> tasks{&task};
  cr_expect(!isFinal({progressOf(service, tasks, {100s, 101s, true, true})}));
  task.constraints = constraintsHash(service.asked);
  cr_expect(isFinal({progressOf(service, tasks, {100s, 101s, true, true})}));
}

Test(convergence, a_pending_task_fails_the_revision_at_the_deadline) {
  cr_expect(!isFinal({observe({TaskState::pending}, 700s)}));
  cr_expect(verdictOf(std::vector{observe({TaskState::pending}, 701s)})
                .error.starts_with("service web: it has made no progress"));
}

Test(convergence, failing_tasks_wait_for_the_services_that_are_starting) {
  const ServiceProgress failing =
      observe({TaskState::failed, TaskState::failed, TaskState::failed, TaskState::ready}, 104s);
  ServiceProgress database{.name = "db"};
  cr_expect(verdictOf(std::vector{failing}).error == "service web: its tasks fail: exit 1");
  cr_expect(!isFinal({failing, database}));
  database.state = ServiceProgress::State::ready;
  database.lastStart = 103s;
  cr_expect(!isFinal({failing, database}));
  database.lastStart = 101s;
  cr_expect(isFinal({failing, database}));
}

Test(convergence, a_command_that_keeps_exiting_with_0_fails_with_a_remedy) {
  const ServiceProgress looping = observe(
      {TaskState::complete, TaskState::complete, TaskState::complete, TaskState::ready}, 104s);
  cr_expect(verdictOf(std::vector{looping}).error.ends_with(R"(set restart: "no")"));
}

Test(convergence, a_route_that_cannot_serve_holds_the_revision_and_then_fails_it) {
  cr_expect(!isFinal({observe({TaskState::running}, 700s, "route web: refused")}));
  cr_expect(
      verdictOf(std::vector{observe({TaskState::running}, 701s, "route web: refused")}).error ==
      "service web: route web: refused");
}

Test(convergence, the_deadline_starts_again_when_a_service_is_ready) {
  const services::Service service;
  services::Task task;
  task.state = TaskState::running;
  task.created = task.ran = 100s;
  const std::vector<const services::Task*> tasks{&task};
  const auto hasFailed = [&](std::chrono::seconds now) {
    const Observation seen{100s, now, true, true, {}, "checking its routes", false, false, 900s};
    return apps::progressOf(service, tasks, seen).state == ServiceProgress::State::failed;
  };
  cr_expect(!hasFailed(1500s));
  cr_expect(hasFailed(1501s));
}

Test(convergence, a_server_that_was_stopped_is_no_finished_step) {
  services::Service service;
  service.asked.isStep = true;
  service.asked.restart.condition = services::RestartPolicy::Condition::onFailure;
  services::Task task;
  task.slot = 1;
  task.state = TaskState::complete;
  task.created = task.ran = 100s;
  const std::vector<const services::Task*> tasks{&task};
  for (const bool isServer : {false, true}) {
    task.changed = task.ran + (isServer ? 24h : 0h) + 20s;
    const ServiceProgress progress = apps::progressOf(service, tasks, {100s, task.changed + 1min});
    cr_expect(progress.state ==
              (isServer ? ServiceProgress::State::failed : ServiceProgress::State::ready));
    cr_expect(hasGivenUp(service, placesOf(service, tasks)) == isServer);
  }
}

Test(convergence, an_unchanged_service_in_a_crash_loop_is_not_ready_between_its_crashes) {
  const services::Service service;
  services::Task crashed, running;
  crashed.state = TaskState::failed;
  running.state = TaskState::running;
  running.created = running.ran = 100s;
  const auto isReady = [&](const std::vector<const services::Task*>& tasks,
                           std::chrono::seconds now) {
    return apps::progressOf(service, tasks, {100s, now}).state == ServiceProgress::State::ready;
  };
  cr_expect(isReady({&running}, 101s));
  cr_expect(!isReady({&crashed, &running}, 101s));
  cr_expect(isReady({&crashed, &running}, 105s));
}
