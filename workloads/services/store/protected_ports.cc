#include "workloads/services/store/protected_ports.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/api_error.h"
#include "base/size.h"
#include "base/text.h"

namespace services {
namespace {

using PortHolder = std::pair<allowlist::Reference::Kind, std::string>;  // with its ID
using HoldersByPort = std::map<std::pair<std::string, uint16_t>, std::set<PortHolder>>;

HoldersByPort holdersOf(const ProtectedPorts& ports) {
  HoldersByPort holders;
  for (const auto& [id, service] : ports.directory.services()) {
    for (const ServicePort& each : service.ports)
      holders[{each.protocol, each.published}].emplace(allowlist::Reference::Kind::service, id);
  }
  for (const cluster::Node& node : ports.nodes.nodes()) {
    for (const auto& [id, entry] : ports.index.of(node.id)) {
      for (const auto* list : {&entry->second.ports, &entry->second.reserves.ports}) {
        for (const catalog::HostPort& each : *list)
          holders[{each.protocol, each.port}].emplace(allowlist::Reference::Kind::container, id);
      }
    }
  }
  return holders;
}

// `port` is a number or a range, and `containerPort` has the protocol.
void addHostPort(std::vector<labels::PortRequest>& ports, std::string_view port,
                 std::string_view containerPort) {
  const size_t dash = port.find('-'), slash = containerPort.find('/');
  const uint64_t first = base::parseCount(port.substr(0, dash)).value_or(0);
  const uint64_t last =
      dash == port.npos ? first : base::parseCount(port.substr(dash + 1)).value_or(0);
  if (last == 0 || first > last || last > UINT16_MAX) return;
  labels::PortRequest& added = ports.emplace_back();
  added.first = static_cast<uint16_t>(first);
  added.last = static_cast<uint16_t>(last);
  const std::string_view protocol =
      slash == containerPort.npos ? "" : containerPort.substr(slash + 1);
  added.protocol = labels::findProtocol(base::lowered(protocol.substr(0, protocol.find('/'))))
                       .value_or(labels::Protocol::tcp);
}

}  // namespace

std::vector<labels::PortRequest> hostPortsOf(const docker::CreateRequest& request) {
  std::vector<labels::PortRequest> ports;
  for (const docker::PortBinding& each : request.portBindings())
    addHostPort(ports, each.hostPort, each.port);
  if (request.networkMode() != "host") return ports;
  for (const std::string& each : request.exposedPorts())
    addHostPort(ports, std::string_view(each).substr(0, each.find('/')), each);
  return ports;
}

PortSet ProtectedPorts::held() const {
  PortSet ports;
  for (const auto& each : holdersOf(*this)) ports.insert(each.first);
  return ports;
}

base::Task<> ProtectedPorts::requireOpen(std::vector<labels::PortRequest> wanted) const {
  if (!restrictions.protectedObjects || wanted.empty()) co_return;
  HoldersByPort others = holdersOf(*this), holders;
  for (const labels::PortRequest& each : wanted) {
    const std::string protocol(labels::protocolName(each.protocol));
    auto held = others.lower_bound({protocol, std::max<uint16_t>(each.first, 1)});
    while (held != others.end() && held->first <= std::pair(protocol, each.last))
      holders.insert(others.extract(held++));
  }
  for (const auto& each : holders) {
    std::string why;
    for (const PortHolder& holder : each.second) {
      allowlist::Reference reference{holder.first, holder.second, ""};
      why = co_await restrictions.protectedObjects->whyProtected(std::move(reference));
      if (why.empty()) break;
    }
    if (why.empty()) continue;
    const auto& [kind, id] = *each.second.rbegin();
    const Service* service =
        kind == allowlist::Reference::Kind::service ? directory.service(id).object : nullptr;
    throw base::ApiError(
        403, "only an admin can publish port " + std::to_string(each.first.second) +
                 ", because the protected " +
                 (service ? "service " + service->asked.name : "container " + id.substr(0, 12)) +
                 " has it; use another port");
  }
}

}  // namespace services
