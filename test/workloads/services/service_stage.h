#pragma once

// Services and tasks for tests, and a world in which tasks run, end and are lost as the planner and
// chance have it, without any container.

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "test/workloads/services/spec_text.h"
#include "workloads/services/plan/plan.h"

namespace test {

using services::Instant;
using std::chrono::milliseconds;
using std::chrono::seconds;

inline bool has(const std::string& text, const char* part) {
  return text.find(part) != text.npos;
}

inline std::string specJson(const std::string& mode, const std::string& args = "sleep",
                            const std::string& more = "") {
  return R"({"Name":"web","Mode":)" + mode +
         R"(,"TaskTemplate":{"ContainerSpec":{"Image":"busybox","Args":[")" + args + R"("]})" +
         R"(,"RestartPolicy":{"Delay":1000000000}})" + more + "}";
}

inline services::Service serviceOf(const std::string& spec) {
  services::Service service;
  service.id = "service";
  services::setSpec(service, spec);
  return service;
}

struct ServiceStage {
  explicit ServiceStage(services::Service asked, unsigned seed = 1)
      : service(std::move(asked)), random(seed) {
    for (const char* each : {"a", "b", "c"}) nodes[each] = {};
  }

  services::Service service;
  std::map<std::string, services::Task> tasks;
  services::PlanNodes nodes;
  Instant now = seconds(1'000'000);
  std::mt19937 random;
  std::string badArgs = "bad";          // tasks with this command end at once
  std::string missingArgs = "missing";  // tasks with this command are rejected, as for their image
  bool isPulling = false;               // no container is created meanwhile
  std::string fullNode = "none";        // has no room for a task
  int made = 0;

  std::vector<const services::Task*> all() const {
    std::vector<const services::Task*> pointers;
    for (const auto& [id, task] : tasks) pointers.push_back(&task);
    return pointers;
  }
  services::Plan plan() const { return services::plan(service, all(), nodes, now); }

  void carryOut(const services::Order& order) {
    using What = services::Order::What;
    if (order.what != What::make) {
      services::Task& task = tasks.at(order.task);
      task.desired = order.what == What::start  ? services::Desired::running
                     : order.what == What::stop ? services::Desired::shutdown
                                                : services::Desired::remove;
      return;
    }
    services::Task task;
    char id[32];
    std::snprintf(id, sizeof id, "task%06d", ++made);
    task.id = id;
    task.slot = order.slot;
    task.node = order.node;
    task.revision = order.revision.empty() ? service.revision : order.revision;
    task.iteration = service.iteration;
    task.created = task.changed = now + Instant(made);
    task.notBefore = order.notBefore;
    task.desired = order.waits ? services::Desired::ready : services::Desired::running;
    tasks[task.id] = task;
  }

  bool hasArgs(const services::Task& task, const std::string& args) const {
    return service.templateOf(task.revision).find('"' + args + '"') != std::string_view::npos;
  }
  void enter(services::Task& task, services::State state) {
    task.state = state;
    task.changed = now;
    if (state == services::State::ready) task.container = task.id;
    if (state == services::State::running && task.ran.count() == 0) task.ran = now;
  }

  // What engines do meanwhile: each task goes one step at most.
  void live() {
    using services::Desired;
    using services::State;
    std::vector<std::string> gone;
    for (auto& [id, task] : tasks) {
      bool isLost = !task.node.empty() && nodes[task.node].isLost;
      if (isLost) continue;
      if (task.desired == Desired::remove) {
        gone.push_back(id);
      } else if (services::isOver(task.state)) {
        continue;
      } else if (task.desired == Desired::shutdown) {
        if (random() % 2) enter(task, State::shutdown);
      } else if (task.state == State::pending) {
        placeOn(task);
      } else if (task.state == State::assigned) {
        if (!isPulling) enter(task, hasArgs(task, missingArgs) ? State::rejected : State::ready);
      } else if (task.state == State::ready) {
        if (task.desired == Desired::running && now >= task.notBefore) enter(task, State::running);
      } else if (task.state == State::running && hasArgs(task, badArgs)) {
        enter(task, State::failed);
      }
    }
    for (const std::string& each : gone) tasks.erase(each);
  }

  void placeOn(services::Task& task) {
    if (task.node.empty()) {
      std::vector<std::string> free;
      for (const auto& [id, node] : nodes)
        if (node.takes && !node.isLost) free.push_back(id);
      if (free.empty()) return;
      task.node = free[random() % free.size()];
    }
    if (task.node == fullNode) {
      task.error = "no suitable node";
      return;
    }
    enter(task, services::State::assigned);
  }

  // As the driver does; the change of a spec by an update that goes back included.
  void tick(milliseconds step = milliseconds(100)) {
    services::Plan next = plan();
    if (next.status) {
      service.status = *next.status;
      if (next.rollsBack) services::setSpec(service, std::exchange(service.previous, {}));
    } else {
      for (const services::Order& each : next.orders) carryOut(each);
    }
    live();
    now += step;
  }
  void run(seconds time) {
    for (Instant until = now + time; now < until;) tick();
  }
  void write(const std::string& spec) {
    service.previous = service.spec;
    services::setSpec(service, spec);
    service.status = {};
    if (services::isJob(service.asked.mode)) service.iteration++;
  }

  size_t count(services::State state) const {
    return static_cast<size_t>(std::count_if(
        tasks.begin(), tasks.end(), [&](const auto& each) { return each.second.state == state; }));
  }
  // Those that run and are wanted, by place.
  std::map<std::string, int> running() const {
    std::map<std::string, int> perPlace;
    for (const auto& [id, task] : tasks) {
      bool isLost = nodes.contains(task.node) && nodes.at(task.node).isLost;
      if (task.state != services::State::running || isLost) continue;
      perPlace[task.slot ? std::to_string(task.slot) : task.node]++;
    }
    return perPlace;
  }
};

}  // namespace test
