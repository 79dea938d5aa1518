#include "ingress/ports/taken_ports.h"

#include <utility>

namespace ingress {
namespace {

// By then the record of a container that was started is known.
constexpr base::milliseconds known(2'000);

}  // namespace

void TakenPorts::update(base::Time now, const SharedPorts& ports, const PortHolders& holders,
                        const cluster::NodeId& self, const HostPorts& listening) {
  auto isEngines = [&](const PortHolders& of, const Port& port) {
    auto found = of.find(port);
    return found != of.end() && found->second.contains(self);
  };
  std::map<Port, base::Time> since = std::exchange(since_, {});
  std::set<Port> served = std::exchange(served_, {});
  taken_.clear();
  for (const auto& [port, targets] : ports) {
    bool isFree = !listening.contains({port.protocol, port.number});
    // An engine lets go of a port a moment after the container has ended.
    if (isFree || isEngines(holders, port) || isEngines(before_, port)) {
      served_.insert(port);
      continue;
    }
    auto met = since.find(port);
    base::Time began = met == since.end() ? now : met->second;
    if (served.contains(port) && now < began + known) {
      since_.emplace(port, began);
      served_.insert(port);
    } else {
      taken_.insert(port);
    }
  }
  before_ = holders;
}

}  // namespace ingress
