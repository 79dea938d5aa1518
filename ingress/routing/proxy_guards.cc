#include "ingress/routing/proxy_guards.h"

#include <algorithm>

#include "base/json.h"
#include "base/text.h"
#include "docker/mount_source.h"
#include "ingress/routing/conditions.h"
#include "labels/text.h"

namespace ingress {
namespace {

constexpr std::string_view passwordDirectory = "/etc/nginx/htpasswd";

// A plain nginx can have the same directory, but it does not read the variables of other
// containers.
bool hasNginxProxyPasswords(const rapidjson::Value& entry) {
  bool isProxy = base::text(entry, "Image").contains("nginx-proxy");
  bool hasPasswords = false;
  for (const rapidjson::Value& mount : base::elements(entry, "Mounts")) {
    const std::string_view target = base::text(mount, "Destination");
    isProxy = isProxy || target.ends_with("/docker.sock");
    hasPasswords = hasPasswords || docker::isWithin(target, passwordDirectory);
  }
  return isProxy && hasPasswords;
}

bool namesEntryGuard(std::string_view text) {
  return text.contains(".http.middlewares") || text.contains(".http.tls.options");
}

// Traefik serves such a router on all entry points, and with TLS on those that have it.
bool mayRelyOnEntryTls(const labels::Router& router, const BalancePlan& plan) {
  const auto isTlsTwin = [&router](const Route& each) {
    return each.router.isTls && sharesRequests(each.router, router);
  };
  const auto namesDomain = [](const labels::Condition& each) {
    return exactHost(each).contains('.');
  };
  return !router.isTcp && !router.isTls && router.entries.empty() &&
         std::ranges::any_of(router.any, namesDomain) &&
         std::ranges::none_of(plan.routes, isTlsTwin);
}

}  // namespace

bool mayBeProxy(std::string_view image, std::string_view entry) {
  return image.contains("traefik") || entry.contains("/docker.sock");
}

std::set<std::string> proxyGuardsOf(const BalancePlan& plan, bool hasTlsPort) {
  std::set<std::string> guards;
  for (const Route& each : plan.routes) {
    const labels::Router& router = each.router;
    if (!each.hasOtherProxy || router.hasOwnLabels) continue;
    if (!router.tlsOptions.empty())
      guards.insert("the TLS options " + labels::shown(router.tlsOptions));
    if (hasTlsPort && mayRelyOnEntryTls(router, plan))
      guards.insert("HTTPS for routers that lack the label tls");
  }
  return guards;
}

std::set<std::string> proxyGuardsOf(std::string_view entry) {
  std::set<std::string> guards;
  if (!entry.contains(passwordDirectory) && !namesEntryGuard(entry)) return guards;
  const rapidjson::Document json = base::parseJson(entry);
  if (hasNginxProxyPasswords(json))
    guards.insert("the passwords in " + std::string(passwordDirectory));
  for (const labels::Part& word : labels::parts(base::text(json, "Command"), ' ')) {
    const std::string option = base::lowered(word.text);
    if (option.starts_with("--entrypoints.") && namesEntryGuard(option))
      guards.insert("the option " + labels::shown(word.text));
  }
  return guards;
}

std::string encodeProxyGuards(const ProxyGuards& guards) {
  base::JsonWriter json;
  json.list();
  for (const auto& [guard, isAccepted] : guards)
    json.object().member("Guard", guard).member("Accepted", isAccepted).endObject();
  return json.endList().text();
}

ProxyGuards decodeProxyGuards(std::string_view text) {
  ProxyGuards guards;
  const rapidjson::Document json = base::parseJson(text);
  for (const rapidjson::Value& each : base::elements(json))
    guards.emplace(base::text(each, "Guard"), base::isTrue(each, "Accepted"));
  return guards;
}

std::string whyClosed(const ProxyGuards& guards) {
  const auto open = std::ranges::find(guards, false, &ProxyGuards::value_type::second);
  if (open == guards.end()) return {};
  return "your own proxy may apply " + open->first +
         ", which the load balancer does not; add labels where needed, and then run \"docker "
         "drover lb take-over\"";
}

void closeForeignRoutes(BalancePlan& plan, const std::string& reason,
                        const std::vector<Entry>& entries, const std::set<uint16_t>& published) {
  const bool hasOtherProxy = std::ranges::any_of(entries, [&published](const Entry& each) {
    return each.takesHttp() && published.contains(each.port);
  });
  for (Route& route : plan.routes) {
    if (route.isGuard || (route.router.isTcp && route.router.tlsOptions.empty()) ||
        route.entries.empty() || route.router.hasOwnLabels)
      continue;
    route.problem = reason;
    route.hasMistake = !hasOtherProxy;
    route.hasOtherProxy = hasOtherProxy;
    if (hasOtherProxy) route.entries.clear();
  }
}

}  // namespace ingress
