#include "labels/route_move.h"

#include <map>

#include "docker/create_request.h"
#include "labels/problem.h"
#include "labels/routes.h"

namespace labels {
namespace {

// Returns the container's port for each service of its routes.
std::map<std::string, uint16_t> routedPorts(const RouteSource& source) {
  std::map<std::string, uint16_t> ports;
  try {
    for (const RoutedService& each : routesOf(source).services) {
      if (each.isOwn()) ports[each.name] = each.port;
    }
  } catch (const Problem&) {
    return {};  // the create reports it
  }
  return ports;
}

}  // namespace

std::string RouteMove::text() const {
  return "would move its route from port " + std::to_string(from) + " to port " +
         std::to_string(to) +
         ", the lowest that it exposes; set the route's port first, under Domain or with a label";
}

std::optional<RouteMove> findRouteMove(std::string_view before, std::string_view after) {
  const RouteSource old = routeSource(docker::CreateRequest(before), "container");
  RouteSource edited = routeSource(docker::CreateRequest(after), "container");
  const auto former = routedPorts(old), wanted = routedPorts(edited);
  edited.tcpPorts = old.tcpPorts;
  const auto withFormerPorts = routedPorts(edited);
  for (const auto& [name, port] : wanted) {
    if (former.contains(name) && withFormerPorts.contains(name) && withFormerPorts.at(name) != port)
      return RouteMove{former.at(name), port};
  }
  return std::nullopt;
}

}  // namespace labels
