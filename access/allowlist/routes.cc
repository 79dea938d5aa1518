// The allow-list for labels of the load balancer, which listens and connects on the host's network.
// Each label is judged by itself, because an image can supply the other labels of a route.

#include <charconv>

#include "access/allowlist/fields.h"
#include "base/text.h"
#include "docker/pseudo_image.h"
#include "labels/problem.h"
#include "labels/routes.h"
#include "labels/text.h"

namespace allowlist {
namespace {

// An entrypoint's name, or a port such as "8443/tls" or "80:8080".
void checkEntry(Check& check, std::string_view entry) {
  entry = base::trimmed(entry);
  uint16_t port = 0;
  const auto read = std::from_chars(entry.data(), entry.data() + entry.size(), port);
  if (read.ec == std::errc()) checkHostPorts(check, port, port);
}

}  // namespace

void checkRouteLabel(Check& check, std::string_view lowerKey, std::string_view value) {
  const bool isOwn = lowerKey.starts_with("io.drover.lb.");
  const bool isOfRancher = lowerKey == "io.rancher.lb_service.ports";
  if (!isOwn && !isOfRancher && !lowerKey.starts_with("traefik.")) return;
  const auto has = [&](std::string_view part) { return lowerKey.contains(part); };
  if (lowerKey.ends_with(isOwn ? ".url" : ".server.url"))
    check.need("external", "route requests to servers outside the cluster");
  if (lowerKey.ends_with(".forwardauth.address") || lowerKey.ends_with(".auth.forward.address"))
    check.need("external", "have the load balancer send requests to an authentication server");
  if (isOfRancher || (isOwn ? lowerKey.ends_with(".entry") : has(".entrypoints"))) {
    for (const labels::Part& entry : labels::parts(value)) checkEntry(check, entry.text);
  }
}

// This only refuses early what the load balancer would not serve; see
// ingress/routing/route_access.h.
void checkRouteTargets(Check& check, const std::map<std::string, std::string>& given) {
  labels::RouteSource source;
  source.labels = {given.begin(), given.end()};
  try {
    for (const labels::RoutedService& each : labels::routesOf(source).services) {
      const std::string& name = each.target.name;
      if (const size_t slash = name.find('/'); slash != std::string::npos) {
        check.refer(Reference::Kind::group, name.substr(0, slash));
      } else {
        check.refer(Reference::Kind::container, name);
        check.refer(Reference::Kind::service, name);
      }
    }
  } catch (const labels::Problem&) {
    // Such labels define no route, and the handler reports them.
  }
}

// Rancher's balancer image has an entrypoint for each published port. Without a host port, that is
// the container's port.
void checkBalancerPorts(Check& check, const rapidjson::Value& container) {
  const rapidjson::Value& ports = base::child(base::child(container, "HostConfig"), "PortBindings");
  if (!ports.IsObject() || ports.ObjectEmpty() ||
      docker::pseudoImageOf(base::text(container, "Image")) != docker::PseudoImage::balancer)
    return;
  const Check::Within field(check, "HostConfig.PortBindings");
  for (const auto& port : ports.GetObject()) {
    for (const rapidjson::Value& binding : base::elements(port.value)) {
      if (base::text(binding, "HostPort").empty()) checkEntry(check, base::asText(port.name));
    }
  }
}

}  // namespace allowlist
