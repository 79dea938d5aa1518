#include "services/store/protected_ports.h"

#include <map>
#include <set>
#include <string>
#include <utility>

#include "catalog/unprotected.h"

namespace services {
namespace {

using PortHolder = std::pair<allowlist::Reference::Kind, std::string>;  // with its ID
using HoldersByPort = std::map<uint16_t, std::set<PortHolder>>;

HoldersByPort holdersWithin(const ProtectedPorts& ports, const labels::PortRequest& wanted) {
  HoldersByPort holders;
  const auto add = [&](uint16_t port, std::string_view protocol, PortHolder holder) {
    if (port != 0 && port >= wanted.first && port <= wanted.last &&
        protocol == labels::protocolName(wanted.protocol))
      holders[port].insert(std::move(holder));
  };
  for (const auto& [id, service] : ports.directory.services()) {
    for (const ServicePort& each : service.ports)
      add(each.published, each.protocol, {allowlist::Reference::Kind::service, id});
  }
  for (const cluster::Node& node : ports.nodes.nodes()) {
    for (const auto& [id, entry] : ports.index.of(node.id)) {
      for (const auto* list : {&entry->second.ports, &entry->second.reserves.ports}) {
        for (const catalog::HostPort& each : *list)
          add(each.port, each.protocol, {allowlist::Reference::Kind::container, std::string(id)});
      }
    }
  }
  return holders;
}

}  // namespace

bool isRandomPort(const labels::PortRequest& port) {
  return !port.all && port.first == labels::PortRequest::randomFirst &&
         port.last == labels::PortRequest::randomLast;
}

base::Task<> ProtectedPorts::requireOpen(labels::PortRequest wanted) const {
  if (!restrictions.protectedObjects || isRandomPort(wanted)) co_return;
  const HoldersByPort holders = holdersWithin(*this, wanted);
  for (const auto& each : holders) {
    std::string why;
    for (const PortHolder& holder : each.second) {
      allowlist::Reference reference{holder.first, holder.second, ""};
      why = co_await restrictions.protectedObjects->whyProtected(std::move(reference));
      if (why.empty()) break;
    }
    if (!why.empty())
      throw base::ApiError(403, "only an admin can publish port " + std::to_string(each.first) +
                                    ", because a protected service or container has it (" + why +
                                    "); use another port");
  }
}

}  // namespace services
