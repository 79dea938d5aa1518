#include "apps/model/port_verdict.h"

#include <algorithm>

#include "apps/model/json_edit.h"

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

std::set<uint16_t> publishedPorts(const StackSpecs& specs) {
  std::set<uint16_t> ports;
  for (const auto& service : specs.services) {
    const JsonEdit spec(service.second);
    for (const Json& each : base::elements(spec["EndpointSpec.Ports"]))
      ports.insert(static_cast<uint16_t>(base::number(each, "PublishedPort")));
  }
  return ports;
}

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
