#include "apps/model/port_verdict.h"

#include <algorithm>

namespace apps {
namespace {

bool isClosedPort(const PortState& port) {
  return port.probe == PortState::Probe::closed;
}

std::string describePort(const PortState& port) {
  return "port " + std::to_string(port.target) + ", which is published as " +
         std::to_string(port.published);
}

}  // namespace

std::string portProblem(std::span<const PortState> ports, const PortDemands& demands) {
  const bool isAllClosed = std::ranges::all_of(ports, isClosedPort);
  for (const PortState& each : ports) {
    const bool wasServed = demands.served.contains(each.published);
    if (isAllClosed ? wasServed || demands.dropsServedPort
                    : wasServed && isClosedPort(each) && !demands.isRollback)
      return "nothing accepts connections yet on " + describePort(each) +
             "; the application must listen there on all addresses, or else correct or remove "
             "that entry of ports";
  }
  const bool isPending =
      std::ranges::count(ports, PortState::Probe::pending, &PortState::probe) > 0;
  return isPending ? "checking its ports" : "";
}

std::string portWarning(std::span<const PortState> ports) {
  if (ports.empty() || !std::ranges::all_of(ports, isClosedPort)) return {};
  return "warning: when the deploy ended, nothing accepted connections on " +
         describePort(ports.front()) + "; check the port, or add a health check if it opens late";
}

}  // namespace apps
