// The time in which one more container gets its rules, beside 10,000 with 1,000 distinct rules. It
// uses the real kernel, so run it in a network namespace of its own. test/bench/policy does.
//
// usage: drover-bench-policy FILE RULES

#include <algorithm>
#include <chrono>
#include <iostream>
#include <span>

#include "ingress/policy/applier.h"

namespace {

constexpr size_t containers = 10'000, nodes = 100, rounds = 21;

cluster::NodeId nodeOf(size_t number) {
  const std::string digits = std::to_string(number % nodes);
  return cluster::NodeId::parse(std::string(25 - digits.size(), 'a') + digits)
      .value_or(cluster::NodeId());
}

class Cluster {
 public:
  Cluster() {
    network_.id = network_.name = "bench";
    network_.pools.emplace_back().subnet =
        overlay::Subnet::parse("10.64.0.0/16").value_or(overlay::Subnet());
    for (size_t i = 0; i < containers + 2 * rounds; i++)
      network_.fixed[addressOf(i)] = nodeOf(i < containers ? i : 0);
    snapshot.self = nodeOf(0);
    snapshot.networks["bench"] = std::make_shared<const policy::Network>(network_);
  }

  void add(size_t service) {
    const size_t number = snapshot.workloads.size();
    catalog::ContainerFacts facts;
    facts.labels = {
        {"com.docker.compose.project", "p" + std::to_string(service / 10)},
        {"com.docker.compose.service", "s" + std::to_string(service)},
        {labels::policyFromLabel, "service=s" + std::to_string(service ^ 1U) + " 5432/udp"}};
    facts.running = true;
    facts.endpoints = {{"bench", addressOf(number).text(), "", ""}};
    snapshot.workloads.push_back(std::make_shared<const policy::Workload>(
        policy::workloadOf(std::to_string(number), nodeOf(number < containers ? number : 0), facts,
                           facts, snapshot.networks)));
  }

  policy::Snapshot snapshot;

 private:
  overlay::Address addressOf(size_t number) const {
    return network_.pools.front().subnet.at(number + 2);
  }

  overlay::Network network_;
};

}  // namespace

int main(int count, char** given) {
  const std::span arguments(given, static_cast<size_t>(count));
  const size_t rules = std::stoul(arguments[2]);
  Cluster cluster;
  policy::Applier applier(policy::hostKernel(), arguments[1]);
  for (size_t i = 0; i < containers; i++) cluster.add(i % rules);
  applier.apply(cluster.snapshot, {}, true);
  for (const bool isNew : {false, true}) {
    std::vector<double> times;
    for (size_t i = 0; i < rounds; i++) {
      const auto began = std::chrono::steady_clock::now();
      cluster.add(isNew ? rules + i : i % rules);
      applier.apply(policy::Snapshot(cluster.snapshot), {}, true);
      times.push_back(
          std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began)
              .count());
    }
    std::ranges::sort(times);
    std::cout << "| " << rules << " rules, one more container with "
              << (isNew ? "a new" : "a known") << " rule | " << times[rounds / 2] << " ms (at most "
              << times.back() << ") |\n";
  }
}
