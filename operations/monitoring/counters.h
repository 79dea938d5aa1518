#pragma once

// One reading of the kernel's and HAProxy's counters. Two readings make a Sample (rates.h).

#include <map>
#include <string>

#include "operations/monitoring/usage.h"

namespace monitoring {

// Bytes that were received and sent, or read and written.
struct Transfer {
  double in = 0, out = 0;
};

struct Totals {
  double cpuSeconds = 0;
  Transfer network, disk;
};

struct NodeCounters : Totals {
  NodeUsage levels;  // the fields that are not rates
};

struct ContainerCounters : Totals {
  double periods = 0, throttledPeriods = 0;
  ContainerUsage levels;  // the names, and the fields that are not rates
};

struct RouteCounters {
  std::string name;
  double requests = 0, errors = 0;
  double latency = 0;  // seconds
};

struct Counters {
  double seconds = 0;  // of a monotonic clock
  NodeCounters node;
  std::map<std::string, ContainerCounters> containers;  // by ID
  std::map<std::string, RouteCounters> routes;          // by HAProxy backend
};

}  // namespace monitoring
