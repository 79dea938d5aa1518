#pragma once

// The latest sample of this node, its containers and its routes. Rates are per second.

#include <cstdint>
#include <string>
#include <vector>

namespace monitoring {

struct Usage {
  double cpu = 0;     // cores
  double memory = 0;  // bytes of the working set
  double networkIn = 0, networkOut = 0, diskRead = 0, diskWrite = 0;
};

struct NodeUsage : Usage {
  double cpus = 0, memoryTotal = 0, load = 0;
  double disk = 0, diskTotal = 0;  // of the fuller one of the engine's and the state directory
  double inodes = 0, inodesTotal = 0;
  // Share of the last ten seconds in which a task waited for the resource.
  double cpuPressure = 0, memoryPressure = 0, ioPressure = 0;
};

struct ContainerUsage : Usage {
  std::string id, name, service, stack;
  double cpuLimit = 0, memoryLimit = 0;  // 0 without a limit
  double throttled = 0;                  // share of the periods
  double processes = 0;
};

struct RouteUsage {
  std::string name;
  double requests = 0, errors = 0;
  double latency = 0;  // seconds
};

struct Sample {
  int64_t time = 0;  // seconds since the epoch; 0 before the first sample
  NodeUsage node;
  std::vector<ContainerUsage> containers;
  std::vector<RouteUsage> routes;
};

}  // namespace monitoring
