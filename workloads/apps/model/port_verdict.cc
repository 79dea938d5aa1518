#include "workloads/apps/model/port_verdict.h"

#include <algorithm>

#include "workloads/apps/model/json_edit.h"

namespace apps {
namespace {

bool isClosedPort(const PortState& port) {
  return port.probe == PortState::Probe::closed;
}

std::string describePort(const PortState& port) {
  return "port " + std::to_string(port.target) + ", which is published as " +
         std::to_string(port.published);
}

std::string describeTaken(const PortState& port) {
  return "port " + std::to_string(port.published) + " was not published on node " + port.takenOn +
         ", because another program listens on it; stop that program, or use another port";
}

}  // namespace

std::set<uint16_t> publishedPorts(const StackSpecs& specs) {
  std::set<uint16_t> ports;
  for (const auto& service : specs.services) {
    const JsonEdit spec(service.second);
    for (const Json& each : base::elements(spec["EndpointSpec.Ports"]))
      ports.insert(static_cast<uint16_t>(base::number(each, "PublishedPort")));
  }
  return ports;
}

std::set<uint16_t> successorPorts(const std::set<uint16_t>& served,
                                  const std::set<uint16_t>& before, std::set<uint16_t> after) {
  const auto isRemoved = [&](uint16_t each) {
    return before.contains(each) && !after.contains(each);
  };
  if (std::ranges::none_of(served, isRemoved)) return {};
  std::erase_if(after, [&before](uint16_t each) { return before.contains(each); });
  return after;
}

std::string portProblem(std::span<const PortState> ports, const PortDemands& demands) {
  const bool isAllClosed = std::ranges::all_of(ports, isClosedPort);
  // A spec has 0 for a port whose number the cluster assigns.
  const auto isSuccessor = [&demands](const PortState& each) {
    return demands.successors.contains(each.published) ||
           (each.isAssigned && demands.successors.contains(0) &&
            !demands.served.contains(each.published));
  };
  const bool hasSuccessor = std::ranges::any_of(ports, [&isSuccessor](const PortState& each) {
    return isSuccessor(each) && !isClosedPort(each) && each.takenOn.empty();
  });
  for (const PortState& each : ports) {
    const bool isMissed = !hasSuccessor && isSuccessor(each);
    const bool mustStayOpen =
        demands.served.contains(each.published) && (isAllClosed || !demands.isRollback);
    if (isMissed && !each.takenOn.empty()) return describeTaken(each);
    if (isClosedPort(each) && (isMissed || mustStayOpen))
      return "nothing accepts connections yet on " + describePort(each) +
             "; the application must listen there on all addresses, or else correct or remove "
             "that entry of ports";
  }
  const bool isPending = std::ranges::contains(ports, PortState::Probe::pending, &PortState::probe);
  return isPending ? "checking its ports" : "";
}

std::string portWarning(std::span<const PortState> ports) {
  for (const PortState& each : ports) {
    if (!each.takenOn.empty()) return "warning: when the deploy ended, " + describeTaken(each);
  }
  if (ports.empty() || !std::ranges::all_of(ports, isClosedPort)) return {};
  return "warning: when the deploy ended, nothing accepted connections on " +
         describePort(ports.front()) + "; check the port, or add a health check if it opens late";
}

}  // namespace apps
