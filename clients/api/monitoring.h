#pragma once

// Resource usage and its history. Rates are per second, and CPU use is in cores.

#include "clients/api/common.h"

namespace api {

struct Usage {
  double cpu = 0, memory = 0, networkIn = 0, networkOut = 0, diskRead = 0, diskWrite = 0;
  void fields(Fields& f) {
    f("CPU", cpu)("Memory", memory)("NetworkIn", networkIn)("NetworkOut", networkOut);
    f("DiskRead", diskRead)("DiskWrite", diskWrite);
  }
};

struct NodeStats : Usage {
  Text id, name;
  double cpus = 0, memoryTotal = 0, disk = 0, diskTotal = 0, load = 0;
  void fields(Fields& f) {
    Usage::fields(f("ID", id)("Name", name));
    f("CPUs", cpus)("MemoryTotal", memoryTotal)("Disk", disk)("DiskTotal", diskTotal)("Load", load);
  }
};

struct ContainerStats : Usage {
  Text id, name, node, service, stack;
  double memoryLimit = 0, processes = 0;
  void fields(Fields& f) {
    Usage::fields(f("ID", id)("Name", name)("Node", node)("Service", service)("Stack", stack));
    f("MemoryLimit", memoryLimit)("Processes", processes);
  }
};

struct RouteStats {
  Text name;
  double requests = 0, errors = 0, latency = 0;
  void fields(Fields& f) {
    f("Name", name)("Requests", requests)("Errors", errors)("Latency", latency);
  }
};

struct Stats {
  int64_t time = 0;
  Texts unreachable;
  std::vector<NodeStats> nodes;
  std::vector<ContainerStats> containers;
  std::vector<RouteStats> routes;
  void fields(Fields& f) {
    f("Time", time, unixTime)("Unreachable", unreachable)("Nodes", nodes);
    f("Containers", containers)("Routes", routes);
  }
};

struct Series {
  Text metric, unit;
  std::vector<std::optional<double>> average, maximum;
  void fields(Fields& f) {
    f("Metric", metric)("Unit", unit)("Average", average)("Maximum", maximum);
  }
};

// What a response lacks.
struct Gaps {
  Texts unreachable;
  std::optional<Texts> warnings;
  void fields(Fields& f) {
    f("Unreachable", unreachable)("Warnings", warnings, "Of nodes that cannot read their history.");
  }
};

struct History : Gaps {
  int64_t start = 0, step = 0;
  std::vector<Series> series;
  void fields(Fields& f) {
    Gaps::fields(f("Start", start, unixTime)("Step", step, "In seconds.")("Series", series));
  }
};

struct EventHistory : Gaps {
  std::vector<RawJson> events;
  void fields(Fields& f) { Gaps::fields(f("Events", events, "Docker's events, with `Node`.")); }
};

}  // namespace api
