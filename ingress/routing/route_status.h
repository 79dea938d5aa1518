#pragma once

// The state of each route and of its servers, as a client of this node would find it. Pure.

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ingress/routing/backend_probe.h"
#include "ingress/routing/balance_plan.h"

namespace ingress {

// The result of the last health check of each server that is down, by route ID and container ID.
using FailedChecks = std::map<std::pair<std::string, std::string>, std::string>;

// What this node has observed beside the plan.
struct RouteObservations {
  ProbeResults probes;
  FailedChecks failedChecks;
  std::map<std::string, std::string> rejected;  // why HAProxy rejects a route, by the route's ID
  std::set<uint16_t> takenPorts;                // by other processes of the host
  std::string fault;                            // why HAProxy is not configured as planned
  bool servesEarlierPlan = false;               // despite the fault
  std::string missingLabel =
      {};  // the value of the setting balance_nodes, if no running node has it
};

struct ServerStatus {
  enum class State { serving, standby, stopping, starting, unreachable };
  State state = State::serving;
  std::string reason = {};
};

struct RouteStatus {
  enum class State { active, degraded, unavailable, invalid };
  std::string name;
  State state = State::active;
  std::string reason = {};
  // False if the user has stopped the route's containers, runs another proxy on its port, or has
  // given another route the priority.
  bool isWanted = true;
  const Route* route = nullptr;                 // in the plan; null for labels that cannot be read
  std::vector<ServerStatus> servers = {};       // in the order of Route::servers
  bool needsServers = true;                     // false if it redirects every request
  std::vector<std::string_view> definers = {};  // the IDs of the containers with its labels
  bool hasOwnPorts = false;  // it has entries, and no other program listens on one
  bool isRejected = false;   // by HAProxy
  bool isOutdated = false;   // HAProxy takes no change, so it may have former servers and rules
};

const char* stateName(ServerStatus::State state);
const char* stateName(RouteStatus::State state);

// Returns the servers whose state depends on a probe.
std::set<ProbeTarget> probeTargets(const BalancePlan& plan);

// Returns one status for each route of the plan, and then one for each service or container whose
// route labels are invalid.
std::vector<RouteStatus> routeStatuses(const BalancePlan& plan, const AllServed& all,
                                       const RouteObservations& seen);

}  // namespace ingress
