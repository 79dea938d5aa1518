#include "labels/traefik_labels.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "labels/identity.h"
#include "labels/label_group.h"
#include "labels/route_rule.h"
#include "labels/text.h"
#include "labels/traefik1_labels.h"
#include "labels/traefik_middlewares.h"

namespace labels {
namespace {

constexpr std::string_view root = "traefik.";

using Groups = std::map<std::string, LabelGroup>;

struct Sorted {
  Groups routers, services, middlewares, tcpRouters, tcpServices, tcpMiddlewares, udpRouters,
      udpServices;
};

// What is of TCP has names of its own.
std::string ofTcp(const std::string& name) {
  return "tcp/" + name;
}

// ---- sorting

Groups* groupsOf(Sorted& sorted, std::string_view protocol, std::string_view kind) {
  if (protocol == "udp" && kind == "routers") return &sorted.udpRouters;
  if (protocol == "udp" && kind == "services") return &sorted.udpServices;
  bool isHttp = protocol == "http";
  if (!isHttp && protocol != "tcp") return nullptr;
  if (kind == "routers") return isHttp ? &sorted.routers : &sorted.tcpRouters;
  if (kind == "services") return isHttp ? &sorted.services : &sorted.tcpServices;
  if (kind == "middlewares") return isHttp ? &sorted.middlewares : &sorted.tcpMiddlewares;
  return nullptr;
}

// traefik.http.routers.NAME.OPTION
void sortIn(Sorted& sorted, const std::string& label, const std::string& value, Routes& routes) {
  std::vector<Part> words = parts(label, '.');
  Groups* groups =
      words.size() < 4 ? nullptr : groupsOf(sorted, lowered(words[1].text), lowered(words[2].text));
  if (!groups) {
    // Containers are reached whichever networks they are on.
    if (label.ends_with(".network")) return;
    routes.warnings.push_back(label + ": has no effect");
    return;
  }
  std::string name(words[3].text);
  LabelGroup& group = (*groups)[name];
  size_t rest = words[3].at + name.size();
  group.name = name;
  group.label = label.substr(0, rest);
  if (rest < label.size()) group.options[lowered(label.substr(rest + 1))] = value;
}

// ---- routers and services

std::string normalised(std::string_view name) {
  std::string normal;
  for (char each : name) {
    if (std::isalnum(static_cast<unsigned char>(each))) {
      normal += each;
    } else if (!normal.ends_with('-')) {
      normal += '-';
    }
  }
  return normal;
}

// What Traefik calls a container whose labels do not.
std::string baseName(const RouteSource& source) {
  Identity identity = identityOf(source.labels);
  bool isOfCompose = !identity.project.empty() && !identity.service.empty();
  auto original = source.labels.find(cloneLabel);
  std::string name = original == source.labels.end() ? source.name : original->second;
  if (isOfCompose) name = identity.service + "_" + identity.project;
  return normalised(name.empty() ? "container" : name);
}

void addDomain(const LabelGroup& group, const std::string& option, const std::string& domain,
               Router& router) {
  try {
    std::string name = certifiedName(domain, 0);
    if (!name.empty()) router.domains.push_back(std::move(name));
  } catch (const BadValue& bad) {
    refuse(group, option, bad);
  }
}

// `only`: the container's service, if it has just one.
std::string serviceOf(LabelGroup& group, const std::string& only) {
  std::string service = ownName(textOf(group, "service"));
  if (service.empty()) service = only;
  if (service.empty())
    refuse(group, "service",
           BadValue{0, "is required because the container defines several services"});
  return service;
}

Router readUdpRouter(LabelGroup group, const std::string& only, Routes& routes) {
  Router router;
  router.isUdp = true;
  router.name = "udp/" + group.name;
  router.entries = listOf(group, "entrypoints");
  router.service = "udp/" + serviceOf(group, only);
  tellOfRest(group, routes);
  return router;
}

Router readRouter(LabelGroup group, const std::string& only, const RouteSource& source, bool isTcp,
                  Routes& routes) {
  Router router;
  router.isTcp = isTcp;
  router.name = group.name;
  router.rule = textOf(group, "rule");
  if (router.rule.empty() && !isTcp) router.rule = "Host(`" + baseName(source) + "`)";
  if (router.rule.empty()) refuse(group, "rule", BadValue{0, "is missing, such as HostSNI(`*`)"});
  try {
    router.any = parseRouteRule(router.rule);
  } catch (const BadValue& bad) {
    refuse(group, "rule", bad);
  }
  int64_t priority = numberOf(group, "priority").value_or(0);
  router.priority = priority ? priority : static_cast<int64_t>(router.rule.size());
  router.entries = listOf(group, "entrypoints");
  router.service = serviceOf(group, only);
  for (const std::string& each : listOf(group, "middlewares"))
    router.middlewares.push_back(ownName(each));
  router.isPassedThrough = flagOf(group, "tls.passthrough");
  router.isTls = flagOf(group, "tls") || router.isPassedThrough;
  if (take(group, "tls.certresolver")) {
    router.isTls = true;
    routes.warnings.push_back(
        labelOf(group, "tls.certresolver") +
        ": has no effect; certificates are requested from the server in the setting acme_server");
  }
  router.tlsOptions = textOf(group, "tls.options");
  if (!router.tlsOptions.empty())
    routes.warnings.push_back(labelOf(group, "tls.options") +
                              ": has no effect; no client certificate is required");
  std::vector<std::string> listed;  // as tls.domains[0].main and tls.domains[0].sans
  for (const auto& [option, value] : group.options) {
    if (option.starts_with("tls.domains")) listed.push_back(option);
  }
  for (const std::string& option : listed) {
    for (const std::string& each : listOf(group, option)) addDomain(group, option, each, router);
  }
  router.isTls = router.isTls || !listed.empty();
  take(group, "rulesyntax");
  tellOfRest(group, routes);
  return router;
}

uint16_t portOf(LabelGroup& group) {
  constexpr const char* option = "loadbalancer.server.port";
  uint64_t port = countOf(group, option, 0);
  if (port > 65'535) refuse(group, option, BadValue{0, "is not a port"});
  return static_cast<uint16_t>(port);
}

void readCookie(LabelGroup& group, RoutedService& service) {
  const std::string sticky =
      service.weighted.empty() ? "loadbalancer.sticky.cookie" : "weighted.sticky.cookie";
  const std::string of = sticky + ".";
  bool isAsked = flagOf(group, sticky) ||
                 std::any_of(group.options.begin(), group.options.end(),
                             [&](const auto& each) { return each.first.starts_with(of); });
  if (!isAsked) return;
  StickyCookie& cookie = service.cookie;
  cookie.name = textOf(group, of + "name");
  if (cookie.name.empty()) cookie.name = "_" + normalised(service.name);
  cookie.isSecure = flagOf(group, of + "secure");
  cookie.isHttpOnly = flagOf(group, of + "httponly");
  cookie.domain = textOf(group, of + "domain");
  cookie.path = textOf(group, of + "path");
  cookie.maxAge = countOf(group, of + "maxage", 0);
  cookie.sameSite = lowered(textOf(group, of + "samesite"));
  static const std::set<std::string> known = {"", "none", "lax", "strict"};
  if (!known.contains(cookie.sameSite))
    refuse(group, of + "samesite", BadValue{0, "must be none, lax or strict"});
}

ServerCheck readCheck(LabelGroup& group) {
  const std::string of = "loadbalancer.healthcheck.", headers = of + "headers.";
  ServerCheck check;
  check.path = textOf(group, of + "path");
  if (!check.path.empty() && !check.path.starts_with('/'))
    refuse(group, of + "path", BadValue{0, "does not begin with /"});
  check.method = take(group, of + "method").value_or(check.method);
  check.status = countOf(group, of + "status", 0);
  check.interval = timeOf(group, of + "interval", check.interval);
  check.timeout = timeOf(group, of + "timeout", check.timeout);
  if (std::optional<std::string> host = take(group, of + "hostname"))
    check.headers.emplace_back("Host", *host);
  for (const auto& [option, value] : group.options) {
    if (option.starts_with(headers))
      check.headers.emplace_back(option.substr(headers.size()), value);
  }
  std::erase_if(group.options, [&](const auto& each) { return each.first.starts_with(headers); });
  return check;
}

uint64_t weightOf(LabelGroup& group, const std::string& option, uint64_t most) {
  uint64_t weight = countOf(group, option, 1);
  if (weight > most) refuse(group, option, BadValue{0, "is more than " + std::to_string(most)});
  return weight;
}

// weighted.services[0].name, weighted.services[0].weight, and so on.
void readWeighted(LabelGroup& group, const std::string& protocol, RoutedService& service) {
  for (size_t i = 0;; i++) {
    const std::string of = "weighted.services[" + std::to_string(i) + "].";
    std::optional<std::string> name = take(group, of + "name");
    if (!name) return;
    service.weighted.emplace_back(protocol + ownName(*name),
                                  weightOf(group, of + "weight", 1'000'000));
  }
}

// `protocol`: what its name begins with, "tcp/" or "udp/"; empty for HTTP.
RoutedService readService(LabelGroup group, const std::string& protocol, Routes& routes) {
  RoutedService service;
  service.name = protocol + group.name;
  service.port = portOf(group);
  service.scheme = protocol.empty() ? textOf(group, "loadbalancer.server.scheme") : "tcp";
  if (service.scheme.empty()) service.scheme = "http";
  static const std::set<std::string> schemes = {"http", "https", "h2c", "tcp"};
  if (!schemes.contains(service.scheme))
    refuse(group, "loadbalancer.server.scheme", BadValue{0, "must be http, https or h2c"});
  service.weight = weightOf(group, "loadbalancer.server.weight", maxWeight);
  service.passesHost = flagOf(group, "loadbalancer.passhostheader", true);
  try {
    if (std::optional<std::string> url = take(group, "loadbalancer.server.url"))
      readServerUrl(*url, service);
  } catch (const BadValue& bad) {
    refuse(group, "loadbalancer.server.url", bad);
  }
  readWeighted(group, protocol, service);
  readCookie(group, service);
  bool tellsClients = flagOf(group, "loadbalancer.proxyprotocol") ||
                      group.options.contains("loadbalancer.proxyprotocol.version");
  if (tellsClients) service.proxyProtocol = countOf(group, "loadbalancer.proxyprotocol.version", 2);
  std::string strategy = lowered(textOf(group, "loadbalancer.strategy"));
  service.usesLeast = strategy == "p2c" || strategy == "leasttime";
  service.check = readCheck(group);
  // Sent to the port of the requests, a check for another port would take the servers out.
  const uint64_t checkPort = countOf(group, "loadbalancer.healthcheck.port", service.port);
  if (checkPort != service.port && !service.check.path.empty()) {
    service.check = {};
    routes.warnings.push_back(labelOf(group, "loadbalancer.healthcheck.port") +
                              ": a check on another port is not supported, so none is sent");
  }
  tellOfRest(group, routes);
  return service;
}

// HAProxy finds a server name only in a connection that begins with a TLS handshake.
void warnOfUnreachableTcpRouters(Routes& routes) {
  constexpr uint16_t postgresPort = 5432;
  const auto needsName = [](const Condition& condition) {
    return std::ranges::any_of(condition, [](const Matcher& each) {
      return each.kind == Matcher::Kind::serverName && each.value != "*";
    });
  };
  for (const Router& router : routes.routers) {
    if (!router.isTcp) continue;
    const std::string label = "traefik.tcp.routers." + router.name.substr(ofTcp("").size());
    const auto service = std::ranges::find(routes.services, router.service, &RoutedService::name);
    if (router.isPassedThrough && std::ranges::all_of(router.any, needsName) &&
        service != routes.services.end() && service->port == postgresPort)
      routes.warnings.push_back(
          label +
          ".tls.passthrough: PostgreSQL's clients can connect only with sslnegotiation=direct; "
          "remove this label and set tls, or use HostSNI(`*`)");
    if (!router.isTls && std::ranges::all_of(router.any, needsName))
      routes.warnings.push_back(
          label +
          ".rule: a connection without TLS has no server name; use HostSNI(`*`), or set tls");
  }
}

// Of connections only the client is known. Whatever else is asked for may guard access.
Middleware readTcpMiddleware(const LabelGroup& group, Routes& routes) {
  Middleware middleware = readMiddleware(group, routes);
  middleware.name = ofTcp(middleware.name);
  if (middleware.steps.size() != 1 || middleware.steps.front().kind != Step::Kind::allowFrom)
    middleware.steps = {{Step::Kind::refuse, {group.label + " is not supported for TCP"}}};
  return middleware;
}

// ---- all of a container

// Where labels leave something out, as Traefik does: a router without a service means the only one,
// a service without a router has one by the container's name.
void complete(Groups& routers, Groups& services, const RouteSource& source,
              const std::string& label, bool isTcp) {
  std::string base = baseName(source);
  bool isAsked = !routers.empty() || !services.empty();
  if (isTcp && !isAsked) return;
  if (services.empty()) services[base] = {label + ".services." + base, base, {}};
  if (routers.empty() && services.size() == 1 && !isTcp)
    routers[base] = {label + ".routers." + base, base, {}};
}

void readRouterLabels(const RouteSource& source, Routes& routes) {
  Sorted sorted;
  bool isAsked = false, isEnabled = true;
  for (const auto& [label, value] : source.labels) {
    std::string lower = lowered(label.substr(0, root.size()));
    if (lower != root) continue;
    if (lowered(label) == "traefik.enable") {
      isEnabled = isYes({"traefik", "", {}}, "enable", value);
      isAsked = true;
      continue;
    }
    sortIn(sorted, label, value, routes);
  }
  bool isOfOthers = !sorted.tcpRouters.empty() || !sorted.tcpServices.empty() ||
                    !sorted.tcpMiddlewares.empty() || !sorted.udpRouters.empty() ||
                    !sorted.udpServices.empty();
  bool isOfHttp = !sorted.routers.empty() || !sorted.services.empty() ||
                  !sorted.middlewares.empty() || (isAsked && !isOfOthers);
  if (!isEnabled || (!isOfHttp && !isOfOthers)) {
    routes.warnings.clear();
    return;
  }
  // The default router would take the name of this route.
  const std::string ownRoute = "io.drover.lb." + baseName(source) + ".";
  const auto isOwnRoute = [&ownRoute](const auto& each) {
    return each.first.starts_with(ownRoute);
  };
  if (sorted.routers.empty() && sorted.services.empty() &&
      std::ranges::any_of(source.labels, isOwnRoute))
    isOfHttp = false;
  if (isOfHttp) complete(sorted.routers, sorted.services, source, "traefik.http", false);
  complete(sorted.tcpRouters, sorted.tcpServices, source, "traefik.tcp", true);
  complete(sorted.udpRouters, sorted.udpServices, source, "traefik.udp", true);
  for (Groups* each :
       {&sorted.routers, &sorted.services, &sorted.middlewares, &sorted.tcpRouters,
        &sorted.tcpServices, &sorted.tcpMiddlewares, &sorted.udpRouters, &sorted.udpServices}) {
    for (const auto& [name, group] : *each) refuseControls(group);
  }
  auto only = [](const Groups& services) {
    return services.size() == 1 ? services.begin()->first : std::string();
  };
  for (const auto& [name, group] : sorted.routers)
    routes.routers.push_back(readRouter(group, only(sorted.services), source, false, routes));
  for (const auto& [name, group] : sorted.tcpRouters) {
    Router router = readRouter(group, only(sorted.tcpServices), source, true, routes);
    router.name = ofTcp(router.name);
    router.service = ofTcp(router.service);
    for (std::string& each : router.middlewares) each = ofTcp(each);
    routes.routers.push_back(std::move(router));
  }
  for (const auto& [name, group] : sorted.udpRouters)
    routes.routers.push_back(readUdpRouter(group, only(sorted.udpServices), routes));
  for (auto [protocol, groups] : {std::pair{"", &sorted.services},
                                  {"tcp/", &sorted.tcpServices},
                                  {"udp/", &sorted.udpServices}}) {
    for (const auto& [name, group] : *groups)
      routes.services.push_back(readService(group, protocol, routes));
  }
  for (const auto& [name, group] : sorted.middlewares)
    routes.middlewares.push_back(readMiddleware(group, routes));
  for (const auto& [name, group] : sorted.tcpMiddlewares)
    routes.middlewares.push_back(readTcpMiddleware(group, routes));
  warnOfUnreachableTcpRouters(routes);
}

}  // namespace

void readTraefikLabels(const RouteSource& source, Routes& routes) {
  auto isFrontend = [](const auto& label) {
    return label.first.size() > root.size() && label.first.starts_with(root) &&
           lowered(label.first).ends_with(".frontend.rule");
  };
  auto isRouter = [](const auto& label) {
    return lowered(label.first).starts_with("traefik.http.routers.");
  };
  if (std::ranges::none_of(source.labels, isFrontend) ||
      std::ranges::any_of(source.labels, isRouter))
    return readRouterLabels(source, routes);
  RouteSource translated = source;
  try {
    translated.labels = withTraefik1Translated(source.labels, baseName(source));
    Routes read = routes;
    readRouterLabels(translated, read);
    routes = std::move(read);
  } catch (const Problem& problem) {
    // The user's own Traefik 1 may understand the labels, so they are no reason to reject a create.
    routes.warnings.push_back("Traefik 1 labels are ignored: " + problem.message());
  }
}

}  // namespace labels
