// How long it takes to plan all services of a large cluster: 1,000 with 20 tasks each, on 200 nodes
// of which one is lost. Prints lines "NAME MILLISECONDS", the median of the rounds.
//
// usage: drover-bench-services [ROUNDS]

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "test/workloads/services/spec_text.h"
#include "workloads/services/plan/plan.h"

namespace {

using Clock = std::chrono::steady_clock;
using Milliseconds = std::chrono::duration<double, std::milli>;

constexpr int serviceCount = 1'000, perService = 20, nodeCount = 200;

struct Planned {
  services::Service service;
  std::vector<services::Task> tasks;
};

std::string nodeName(int number) {
  return "node" + std::to_string(number % nodeCount);
}

Planned running(int number) {
  Planned all;
  all.service.id = "service" + std::to_string(number);
  services::setSpec(all.service, R"({"Name":"web","Mode":{"Replicated":{"Replicas":20}},)"
                                 R"("TaskTemplate":{"ContainerSpec":{"Image":"busybox"}}})");
  for (int slot = 1; slot <= perService; slot++) {
    services::Task task;
    task.id = all.service.id + "." + std::to_string(slot);
    task.service = all.service.id;
    task.slot = slot;
    task.node = nodeName(number + slot);
    task.revision = all.service.revision;
    task.state = services::State::running;
    all.tasks.push_back(std::move(task));
  }
  return all;
}

// Milliseconds; and counts what is to be done.
double planAll(const std::vector<Planned>& all, const services::PlanNodes& nodes, size_t& orders) {
  orders = 0;
  Clock::time_point begin = Clock::now();
  for (const Planned& each : all) {
    std::vector<const services::Task*> tasks;
    for (const services::Task& task : each.tasks) tasks.push_back(&task);
    orders += services::plan(each.service, tasks, nodes, std::chrono::seconds(1'000)).orders.size();
  }
  return Milliseconds(Clock::now() - begin).count();
}

double medianOf(int rounds, const std::vector<Planned>& all, const services::PlanNodes& nodes,
                size_t expected) {
  std::vector<double> taken;
  for (int round = 0; round < rounds; round++) {
    size_t orders = 0;
    taken.push_back(planAll(all, nodes, orders));
    if (orders < expected) std::exit(1);
  }
  std::sort(taken.begin(), taken.end());
  return taken[taken.size() / 2];
}

}  // namespace

int main(int count, char** arguments) {
  int rounds = std::max(count > 1 ? std::atoi(arguments[1]) : 21, 1);
  std::vector<Planned> all;
  for (int number = 0; number < serviceCount; number++) all.push_back(running(number));
  services::PlanNodes nodes;
  for (int number = 0; number < nodeCount; number++) nodes[nodeName(number)] = {};
  std::printf("rest %.1f\n", medianOf(rounds, all, nodes, 0));
  nodes[nodeName(0)] = {.isLost = true, .keeps = true, .takes = false};
  // Each task that was there is replaced.
  std::printf("lost %.1f\n", medianOf(rounds, all, nodes, serviceCount * perService / nodeCount));
  return 0;
}
