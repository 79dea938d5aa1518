#pragma once

// What a node knows at one moment, as far as rules depend on it. An empty optional means that the
// node cannot tell yet; the alerts that depend on it then stay as they are.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "operations/alerts/filter.h"

namespace alerts {

struct NodeFacts {
  std::string id, name;
  bool isUp = true, isSuspect = false;
  enum class Mesh { unknown, open, closed };
  Mesh mesh = Mesh::open;  // from this node to that one
};

struct ServiceFacts {
  std::string name;
  uint64_t healthy = 0, wanted = 0;
  std::string failedUpdate = {};  // such as "was rolled back"; empty if the last one did not fail
};

// Of a service or a container, within crashWindow.
struct CrashFacts {
  std::string name;
  std::string node;  // empty for a service
  size_t failures = 0;
};

// A running container that belongs to no service, and whose health check has not passed.
struct UnhealthyFacts {
  std::string name;
  bool isStarting = false;  // the check has not failed yet either
};

// Within routeWindow.
struct RouteFacts {
  double requests = 0, errors = 0;
};

struct BackupFacts {
  std::string volume;
  std::string error;  // of the last attempt
  bool isDue = false;
};

struct Facts {
  int64_t now = 0;  // seconds since 1970
  NodeFacts self;
  std::vector<NodeFacts> nodes;  // including this one
  bool isLeader = false, hasQuorum = true;

  // ---- of this node
  bool isEngineUp = true;
  std::optional<Consumer> usage;
  std::vector<Consumer> containers;
  std::vector<UnhealthyFacts> unhealthy;
  std::map<std::string, RouteFacts> routes;
  bool isRouteWindowFull = true;
  std::map<std::string, int64_t> certificateEnds;

  // ---- only on the leader
  std::vector<ServiceFacts> services;
  std::vector<CrashFacts> crashes;
  bool isCrashWindowFull = true;
  std::vector<BackupFacts> backups;
  std::map<std::string, std::string> lostVolumes, unprotectedVolumes;  // the reason, by name
  std::map<std::string, std::string> failedJobs;                       // likewise
  std::map<std::string, std::string> failingRoutes;   // the reason, by the route's name
  std::map<std::string, std::string> providerErrors;  // by "pool NAME" or "zone NAME"
};

}  // namespace alerts
