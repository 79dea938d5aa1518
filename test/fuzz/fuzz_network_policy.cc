// The labels of network policy are parsed or refused, and none of their text reaches nftables.

#include <string>

#include "docker/requested_labels.h"
#include "ingress/policy/table.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string input(reinterpret_cast<const char*>(data), size);
  docker::requestedLabels(docker::LabelPairs{{"a", "b"}, {docker::requestMarkLabel, input}});
  docker::withSpecMark(input);
  overlay::Network network;
  network.id = network.name = "app";
  network.labels = {{labels::networkPolicyLabel, input}};
  network.pools.emplace_back().subnet =
      overlay::Subnet::parse("10.0.0.0/24").value_or(overlay::Subnet());
  catalog::ContainerFacts facts;
  facts.labels = {{labels::policyFromLabel, input},
                  {labels::policyToLabel, input},
                  {labels::publishAllowLabel, input}};
  facts.running = true;
  facts.endpoints = {{"app", "10.0.0.2", "", ""}};
  facts.ports = {{"", 80, "tcp", 80}};
  policy::Snapshot snapshot;
  snapshot.networks["app"] = std::make_shared<const policy::Network>(network);
  snapshot.workloads = {std::make_shared<const policy::Workload>(
      policy::workloadOf("id", snapshot.self, facts, facts, snapshot.networks))};
  const policy::Tables tables = tablesOf(snapshot, holdersOf(snapshot), publishersOf(snapshot), {});
  for (const auto& [name, rules] : tables.all.front().parts)
    fuzz::require(rules.find_first_of("\"';#$") == std::string::npos);
  return 0;
}
