#include "labels/routes.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "labels/balance_labels.h"
#include "labels/identity.h"
#include "labels/preview_label.h"
#include "labels/problem.h"
#include "labels/quantity.h"
#include "labels/rancher_balancer.h"
#include "labels/route_bypass.h"
#include "labels/text.h"
#include "labels/traefik_labels.h"
#include "labels/virtual_hosts.h"

namespace labels {

bool RouteTarget::means(const std::vector<std::string>& names,
                        const docker::LabelPairs& given) const {
  const Labels labels(given.begin(), given.end());
  if (!selector.empty()) return selects(selector, labels);
  return identityOf(labels).fullService() == name ||
         std::find(names.begin(), names.end(), name) != names.end();
}

bool guardsAccess(const Step& step) {
  using enum Step::Kind;
  return step.kind == basicAuth || step.kind == forwardAuth || step.kind == allowFrom;
}

void readServerUrl(std::string_view url, RoutedService& service) {
  const BadValue bad{0,
                     shown(url) + " is not a URL without a path, such as https://example.com:8443"};
  size_t begin = url.find("://");
  if (begin == url.npos) throw bad;
  service.scheme = url.substr(0, begin);
  std::string_view host = url.substr(begin + 3);
  if (host.ends_with('/')) host.remove_suffix(1);
  std::optional<uint64_t> port = service.scheme == "https" ? 443 : 80;
  if (size_t colon = host.rfind(':'); colon != host.npos && !host.ends_with(']')) {
    port = parseCount(host.substr(colon + 1));
    host = host.substr(0, colon);
  }
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  service.host = lowered(host);
  bool isScheme = service.scheme == "http" || service.scheme == "https" || service.scheme == "h2c";
  bool isHost =
      !host.empty() && host.size() <= 253 &&
      service.host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.:-_") == host.npos;
  if (!isScheme || !isHost || !port || *port - 1 >= UINT16_MAX) throw bad;
  service.port = static_cast<uint16_t>(*port);
}

RouteSource routeSource(const docker::CreateRequest& request, std::string name) {
  RouteSource source;
  for (auto& [key, value] : request.labels())
    source.labels.insert_or_assign(std::move(key), std::move(value));
  source.env = request.env();
  source.name = std::move(name);
  for (const std::string& each : request.exposedPorts()) {
    uint16_t port = 0;
    auto read = std::from_chars(each.data(), each.data() + each.size(), port);
    std::string_view rest(read.ptr, static_cast<size_t>(each.data() + each.size() - read.ptr));
    if (read.ec == std::errc() && (rest.empty() || rest == "/tcp")) source.tcpPorts.push_back(port);
  }
  std::sort(source.tcpPorts.begin(), source.tcpPorts.end());
  return source;
}

bool mayAskForRoutes(std::string_view spec) {
  for (std::string_view hint :
       {"traefik.", "Traefik.", "io.drover.lb.", "VIRTUAL_HOST", "io.rancher.lb_", previewLabel}) {
    if (spec.find(hint) != spec.npos) return true;
  }
  return false;
}

Routes routesOf(const RouteSource& source) {
  Routes routes;
  readTraefikLabels(source, routes);
  readBalanceLabels(source, routes);
  readVirtualHosts(source, routes);
  readRancherBalancer(source, routes);
  for (std::string& each : describeBypasses(routes)) routes.refusals.push_back(std::move(each));
  uint16_t otherwise = source.tcpPorts.empty() ? 80 : source.tcpPorts.front();
  for (RoutedService& each : routes.services) {
    if (each.port == 0) each.port = otherwise;
  }
  renamePreviewRoutes(source.labels, routes);
  return routes;
}

}  // namespace labels
