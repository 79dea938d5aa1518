#include "operations/diagnosis/url_steps.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/size.h"
#include "base/text.h"
#include "docker/query.h"
#include "labels/text.h"

namespace diagnosis {
namespace {

constexpr size_t maxUrl = 8192;  // bytes

bool holds(const labels::Matcher& matcher, const Url& url) {
  using Kind = labels::Matcher::Kind;
  auto isValue = [&](const std::string& text) {
    return matcher.isRegex ? RE2::PartialMatch(text, RE2(matcher.value, RE2::Quiet))
                           : text == matcher.value;
  };
  switch (matcher.kind) {
    case Kind::serverName:
    case Kind::host:
      return matcher.value == "*" || isValue(url.host);
    case Kind::path:
      return isValue(url.path);
    case Kind::pathPrefix:
      return matcher.isRegex ? isValue(url.path) : url.path.starts_with(matcher.value);
    case Kind::method:
      return isValue("GET");
    case Kind::query: {
      const docker::Query query = docker::parseQuery(url.query);
      return query.has(matcher.key) && (matcher.value.empty() || isValue(query.value(matcher.key)));
    }
    case Kind::client:
      return !matcher.isNot;  // the client is unknown, so it is assumed to pass
    case Kind::header:
      break;
  }
  return false;
}

bool routerMatches(const labels::Router& router, const Url& url) {
  return std::ranges::any_of(router.any, [&](const auto& each) { return matches(each, url); });
}

const ingress::Entry* entryOf(const ingress::Route& route, uint16_t port) {
  const auto found = std::ranges::find(route.entries, port, &ingress::Entry::port);
  return found == route.entries.end() ? nullptr : &*found;
}

Finding noRuleStep(const Url& url, const ingress::BalancePlan& plan) {
  const std::string port = std::to_string(url.port);
  for (const ingress::Route& route : plan.routes) {
    if (route.isGuard || !routerMatches(route.router, url)) continue;
    if (route.entries.empty())
      return failure("entry point",
                     "router " + route.router.name + " is not served: " + route.problem,
                     "correct the router's entry points, or the setting lb_entrypoints");
    return failure("entry point",
                   "router " + route.router.name + " matches, but it is served on port " +
                       std::to_string(route.entries.front().port) + " and not on port " + port,
                   "use that port, or change the router's tls and entry point labels");
  }
  return failure("rule", "no route matches " + url.host + url.path + " on port " + port,
                 "add the label io.drover.lb.NAME.host=" + url.host +
                     " to a container or service; \"docker drover lb ls\" lists the routes, and "
                     "\"docker info\" warns of misspelled labels");
}

Finding certificateStep(const Url& url, const ingress::Route& route,
                        const ingress::HaproxyDone& haproxy) {
  if (route.router.isPassedThrough) return ok("certificate", "the container terminates TLS itself");
  if (haproxy.certificates.has(url.host))
    return ok("certificate", "a current certificate covers " + url.host);
  return warning("certificate",
                 "no current certificate covers " + url.host +
                     ", so clients get one from the cluster's own CA",
                 "with acme_server, \"docker drover cert ls\" shows the order; otherwise set "
                 "acme_server, or run \"docker drover cert add\"");
}

Finding backendStep(const ingress::Route& route, const ingress::AllServed& containers) {
  std::vector<std::string> ready, out;
  for (const ingress::Server& server : route.servers) {
    const auto found = containers.find(server.container);
    if (server.weight > 0 && !server.isStopping)
      ready.push_back(found == containers.end() ? server.container : found->second.name);
  }
  for (const auto& [id, container] : containers) {
    if (!std::ranges::contains(ready, container.name) &&
        std::ranges::contains(container.routes.services, route.service.name,
                              &labels::RoutedService::name))
      out.push_back(container.name);
  }
  if (!ready.empty()) return ok("backends", "requests go to " + listOf(ready));
  if (out.empty())
    return failure("backends", "no container serves " + route.service.name,
                   "start a container that has this service in its labels");
  return failure("backends", "no backend is running, healthy and weighted: " + listOf(out),
                 "run \"docker drover why " + out.front() + "\"");
}

}  // namespace

std::optional<Url> parseUrl(std::string_view text) {
  Url url;
  const std::string scheme = base::lowered(text.substr(0, text.find("://")));
  url.isTls = scheme == "https";
  if ((!url.isTls && scheme != "http") || text.size() < scheme.size() + 3 || text.size() > maxUrl ||
      labels::hasControls(text))
    return std::nullopt;
  text = text.substr(0, text.find('#')).substr(scheme.size() + 3);
  std::string_view host = text.substr(0, text.find_first_of("/?"));
  text.remove_prefix(host.size());
  const size_t question = std::min(text.find('?'), text.size());
  if (question > 0) url.path = text.substr(0, question);
  if (question < text.size()) url.query = text.substr(question + 1);

  host.remove_prefix(host.rfind('@') + 1);
  url.port = url.isTls ? 443 : 80;
  if (const size_t colon = host.rfind(':'); colon != host.npos && !host.ends_with(']')) {
    const uint64_t port = base::parseCount(host.substr(colon + 1)).value_or(0);
    if (port == 0 || port > UINT16_MAX) return std::nullopt;
    url.port = static_cast<uint16_t>(port);
    host = host.substr(0, colon);
  }
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  url.host = base::lowered(host);
  if (url.host.empty() || url.host.contains(' ')) return std::nullopt;
  return url;
}

bool matches(const labels::Condition& condition, const Url& url) {
  return std::ranges::all_of(condition,
                             [&](const auto& each) { return holds(each, url) != each.isNot; });
}

// A public address may be translated to a node's own, so neither case is a certain failure.
Finding dnsStep(const Url& url, const std::vector<std::string>& resolved,
                const std::vector<std::string>& nodeAddresses) {
  const std::string remedy = "point its A record to the nodes: " + listOf(nodeAddresses);
  if (resolved.empty()) return warning("dns", url.host + " does not resolve on this node", remedy);
  const std::string message = url.host + " resolves to " + listOf(resolved);
  if (std::ranges::find_first_of(resolved, nodeAddresses) != resolved.end())
    return ok("dns", message);
  return warning("dns", message + ", which no node advertises",
                 "unless that address forwards to the cluster, " + remedy);
}

const ingress::Route* routeFor(const Url& url, const ingress::BalancePlan& plan) {
  const auto route = std::ranges::find_if(plan.routes, [&](const ingress::Route& each) {
    return !each.isGuard && entryOf(each, url.port) && routerMatches(each.router, url);
  });
  return route == plan.routes.end() ? nullptr : &*route;
}

Finding closedPortStep(uint16_t port, const std::vector<std::string>& closed, bool areAll) {
  return {"backends", areAll ? Severity::failure : Severity::warning,
          "nothing accepts connections on port " + std::to_string(port) + " of " + listOf(closed),
          "set the route's port label to the port that the application listens on, and let it "
          "listen on all addresses"};
}

Findings routeSteps(const Url& url, const BalancerFacts& facts) {
  const ingress::Route* route = routeFor(url, facts.plan);
  if (!route) return {noRuleStep(url, facts.plan)};

  const ingress::Entry& entry = *entryOf(*route, url.port);
  const std::string subject =
      "entry point " + entry.name + " (port " + std::to_string(entry.port) + ")";
  if (!facts.haproxy.fault.empty())
    return {failure("entry point", "HAProxy is not configured: " + facts.haproxy.fault,
                    "run \"docker drover doctor\"")};
  if (facts.haproxy.taken.contains(entry.port))
    return {failure("entry point", "another program holds " + subject,
                    "stop that program, or change the setting lb_entrypoints")};
  if (entry.takesHttp() && url.isTls != (entry.kind == ingress::Entry::Kind::tls))
    return {failure("entry point", subject + (url.isTls ? " serves plain HTTP" : " serves HTTPS"),
                    "change the scheme of the URL")};
  Findings steps{ok("entry point", subject + " is open")};
  if (url.isTls) steps.push_back(certificateStep(url, *route, facts.haproxy));

  const auto refused = facts.haproxy.refused.find(route->id);
  const std::string problem =
      refused == facts.haproxy.refused.end() ? route->problem : refused->second.why;
  const std::string router = "router " + route->router.name;
  if (!problem.empty()) {
    steps.push_back(failure("rule", router + " matches, but is not served: " + problem,
                            "correct the labels that the error names"));
    return steps;
  }
  steps.push_back(ok("rule", router + " matches: " + route->router.rule));
  steps.push_back(backendStep(*route, facts.containers));
  return steps;
}

}  // namespace diagnosis
