#include "workloads/services/store/port_choice.h"

#include <algorithm>

#include "workloads/services/spec/rpc_error.h"

namespace services {
namespace {

// Swarm mode uses the same range.
constexpr uint16_t firstPort = 30'000, lastPort = 32'767;

}  // namespace

void choosePorts(Service& service, const ServiceDirectory& directory,
                 const std::function<PortSet()>& hostPorts) {
  keepPorts(service);
  PortSet taken;
  for (const auto& [id, other] : directory.services()) {
    if (id == service.id) continue;
    for (const ServicePort& each : other.ports) {
      if (each.onHost) continue;
      taken.emplace(each.protocol, each.published);
      const auto isSame = [&each](const ServicePort& port) {
        return !port.onHost && port.protocol == each.protocol && port.published == each.published;
      };
      if (std::ranges::any_of(service.ports, isSame))
        refuse(400, "InvalidArgument",
               "port '" + std::to_string(each.published) + "' is already in use by service '" +
                   other.asked.name + "' (" + id + ") as an ingress port");
    }
  }
  for (const ServicePort& each : service.ports) taken.emplace(each.protocol, each.published);
  if (std::ranges::contains(service.ports, 0, &ServicePort::published)) taken.merge(hostPorts());
  for (ServicePort& port : service.ports) {
    if (port.published != 0 || port.onHost) continue;
    for (uint16_t number = firstPort; port.published == 0 && number <= lastPort; number++) {
      if (!taken.contains({port.protocol, number})) port.published = number;
    }
    if (port.published == 0) refuse(400, "InvalidArgument", "no free port is available to publish");
    taken.emplace(port.protocol, port.published);
  }
}

}  // namespace services
