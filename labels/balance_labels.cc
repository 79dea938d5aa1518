#include "labels/balance_labels.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/spelling.h"
#include "labels/asked_route.h"
#include "labels/identity.h"
#include "labels/problem.h"
#include "labels/quantity.h"
#include "labels/route_rule.h"
#include "labels/text.h"
#include "labels/traefik_middlewares.h"
#include "labels/traefik_namesakes.h"
#include "labels/words.h"

namespace labels {
namespace {

using Kind = Matcher::Kind;

constexpr std::string_view ownPrefix = "io.drover.lb.";

uint64_t countUpTo(std::string_view value, uint64_t most) {
  std::optional<uint64_t> count = parseCount(value);
  if (!count || *count > most)
    throw BadValue{0, shown(value) + " is not a number from 0 to " + std::to_string(most)};
  return *count;
}

void tell(Asked& asked, std::string_view option, std::string_view value) {
  asked.told.append(asked.told.empty() ? "" : " ").append(option).append("=").append(value);
}

void readHosts(Asked& asked, std::string_view value) {
  tell(asked, "host", value);
  for (const Part& part : parts(value)) {
    asked.hosts.push_back({hostMatcher(part.text, part.at)});
    std::string name = certifiedName(part.text, part.at);
    if (!name.empty()) asked.router.domains.push_back(std::move(name));
  }
}

void readPaths(Asked& asked, std::string_view value) {
  tell(asked, "path", value);
  for (const Part& part : parts(value)) {
    std::string rule = "PathPrefix(`" + std::string(part.text) + "`)";
    for (Condition& each : parseRouteRule(rule)) asked.paths.push_back(std::move(each));
    asked.prefixes.emplace_back(part.text);
  }
}

void readRule(Asked& asked, std::string_view value) {
  asked.router.any = parseRouteRule(value);
  asked.rule = value;
}

void readUsers(Asked& asked, std::string_view value) {
  Step step{Step::Kind::basicAuth, {"drover", "", "keep"}};
  for (const Part& part : parts(value)) {
    std::string why = whyNotChecked(part.text);
    if (!why.empty()) throw BadValue{part.at, why};
    step.words.emplace_back(part.text);
  }
  asked.middleware.steps.push_back(std::move(step));
}

void readAllowed(Asked& asked, std::string_view value) {
  Step step{Step::Kind::allowFrom, {}};
  for (const Part& part : parts(value)) {
    parseRouteRule("ClientIP(`" + std::string(part.text) + "`)");
    step.words.emplace_back(part.text);
  }
  asked.middleware.steps.push_back(std::move(step));
}

void readTls(Asked& asked, std::string_view value) {
  enum class Tls { no, yes, redirect };
  if (std::optional<bool> isOn = parseBoolean(value)) value = *isOn ? "true" : "false";
  Tls tls = chosen<Tls>(value, "choice",
                        {{"false", Tls::no}, {"true", Tls::yes}, {"redirect", Tls::redirect}});
  asked.router.isTls = tls != Tls::no;
  asked.redirects = tls == Tls::redirect;
}

void readSticky(Asked& asked, std::string_view value) {
  std::string_view name = trimmed(value);
  // A single letter is the name of a cookie.
  const bool isLetter = name.size() == 1 && std::isalpha(static_cast<unsigned char>(name.front()));
  const std::optional<bool> isOn = isLetter ? std::nullopt : parseBoolean(name);
  if (isOn == false) return;
  bool isName = !name.empty() && std::all_of(name.begin(), name.end(), [](char each) {
    return std::isalnum(static_cast<unsigned char>(each)) || each == '_' || each == '-';
  });
  if (!isName) throw BadValue{0, shown(name) + " is not a valid cookie name"};
  asked.service.cookie.name = isOn ? "drover" : std::string(name);
}

std::chrono::milliseconds readTimeout(std::string_view value) {
  constexpr std::chrono::hours longest(24 * 24);  // HAProxy counts milliseconds in 31 bits
  std::optional<std::chrono::milliseconds> time = parseDuration(value);
  if (!time || *time > longest)
    throw BadValue{0, shown(value) + " is not a duration of at most 576h, such as 30s"};
  return *time;
}

struct Option {
  std::string_view name, help;
  void (*read)(Asked& asked, std::string_view value);
};

constexpr Option options[] = {
    {"host", "Comma-separated host names. `*.example.com` matches any single DNS label.",
     readHosts},
    {"path", "Comma-separated path prefixes.", readPaths},
    {"rule", "A rule in Traefik's syntax, instead of `host` and `path`.", readRule},
    {"port", "The container's port. Default: the lowest exposed port, or 80.",
     [](Asked& asked, std::string_view value) {
       asked.service.port = static_cast<uint16_t>(countUpTo(value, 65'535));
     }},
    {"scheme", "The container's protocol: `http`, `https` or `h2c`.",
     [](Asked& asked, std::string_view value) {
       asked.service.scheme = chosen<std::string>(
           value, "scheme", {{"http", "http"}, {"https", "https"}, {"h2c", "h2c"}});
     }},
    {"entry",
     "Entrypoint names, or ports such as `8080` and `8443/tls`. Default: the first entrypoint of "
     "the matching protocol.",
     [](Asked& asked, std::string_view value) { asked.router.entries = names(value); }},
    {"tls", "`true` for HTTPS; `redirect` also redirects HTTP there.", readTls},
    {"priority",
     "Routes with a higher priority are matched first. By default, the longer path comes first, "
     "then an exact host before a wildcard.",
     [](Asked& asked, std::string_view value) {
       asked.router.priority = static_cast<int64_t>(countUpTo(value, 1'000'000));
     }},
    {"weight", "The container's share of requests relative to the other containers, from 0 to 256.",
     [](Asked& asked, std::string_view value) {
       asked.service.weight = countUpTo(value, maxWeight);
     }},
    {"sticky",
     "`true` or a cookie name: a client's requests go to the same container, through any node.",
     readSticky},
    {"least", "`true`: use the container with the fewest connections instead of round robin.",
     [](Asked& asked, std::string_view value) { asked.service.usesLeast = yesOrNo(value); }},
    {"prefer",
     "`local`: a node prefers its own containers. `only-local`: a node uses only its own "
     "containers.",
     [](Asked& asked, std::string_view value) {
       asked.service.locality = chosen<Locality>(value, "choice",
                                                 {{"local", Locality::preferLocal},
                                                  {"only-local", Locality::onlyLocal},
                                                  {"any", Locality::any}});
     }},
    {"url",
     "A server outside the cluster that receives the requests, such as `https://example.com:8443`.",
     [](Asked& asked, std::string_view value) {
       readServerUrl(trimmed(value), asked.service);
       asked.service.passesHost = false;
     }},
    {"service", "Another service or container that receives the requests.",
     [](Asked& asked, std::string_view value) { asked.service.target.name = trimmed(value); }},
    {"certificate", "The name of the certificate to serve, regardless of its host names.",
     [](Asked& asked, std::string_view value) { asked.router.certificate = trimmed(value); }},
    {"proxy-protocol",
     "`1` or `2`: the PROXY protocol version that passes the client's address to the container.",
     [](Asked& asked, std::string_view value) {
       asked.service.proxyProtocol = countUpTo(value, 2);
     }},
    {"slow-start", "A duration over which a new container's share grows to its weight.",
     [](Asked& asked, std::string_view value) {
       std::optional<std::chrono::milliseconds> time = parseDuration(value);
       if (!time) throw BadValue{0, shown(value) + " is not a duration, such as 30s"};
       asked.service.slowStart = *time;
     }},
    {"response-timeout",
     "How long the container may take to respond, or pause within a response. Default: no limit.",
     [](Asked& asked, std::string_view value) {
       asked.service.responseTimeout = readTimeout(value);
     }},
    {"idle-timeout", "How long a WebSocket or a TCP session may carry no data. Default: no limit.",
     [](Asked& asked, std::string_view value) { asked.service.idleTimeout = readTimeout(value); }},
    {"strip", "`true`: remove the `path` prefix from the request.",
     [](Asked& asked, std::string_view value) { asked.strips = yesOrNo(value); }},
    {"users", "Users for basic authentication, in the format of `htpasswd -nB NAME`.", readUsers},
    {"allow", "Client addresses and subnets that are allowed.", readAllowed},
    {"rate", "Maximum requests per second from one client address.",
     [](Asked& asked, std::string_view value) {
       std::string rate = std::to_string(countUpTo(value, 1'000'000));
       asked.middleware.steps.push_back({Step::Kind::rateLimit, {rate, "1000", rate}});
     }},
};

void readOption(Asked& asked, const std::string& label, std::string_view option,
                const std::string& value) {
  std::vector<std::string> known;
  for (const Option& each : options) {
    known.emplace_back(each.name);
    if (each.name != option) continue;
    try {
      if (hasControls(value)) throw BadValue{0, "contains control characters"};
      each.read(asked, value);
      asked.isRoute = asked.isRoute || (option != "users" && option != "allow" &&
                                        option != "rate" && !option.ends_with("-timeout"));
    } catch (const BadValue& bad) {
      throw Problem{label, characterAt(value, bad.at), bad.what, bad.nearest};
    }
    return;
  }
  std::string nearest = base::nearest(std::string(option), known);
  std::string begin = label.substr(0, label.size() - option.size());
  throw Problem{label, 0, "unknown label", nearest.empty() ? "" : begin + nearest};
}

// One of the hosts and one of the paths, as far as there are any.
void combine(Asked& asked) {
  Router& router = asked.router;
  if (!router.any.empty()) return;
  if (asked.hosts.empty()) asked.hosts.emplace_back();
  if (asked.paths.empty()) asked.paths.emplace_back();
  size_t longest = 0;
  for (const Condition& host : asked.hosts) {
    for (const Condition& path : asked.paths) {
      Condition both = host;
      both.insert(both.end(), path.begin(), path.end());
      size_t length = 0;
      for (const Matcher& each : both) length += each.value.size();
      longest = std::max(longest, length);
      router.any.push_back(std::move(both));
    }
  }
  // Who asks for more is asked first.
  if (router.priority == 0) router.priority = static_cast<int64_t>(longest);
}

// Returns the port that a redirect to HTTPS must name. That of a named entry point may be forwarded
// from port 443, so only one that the route gives as a number counts.
std::string httpsPortOf(const Router& router) {
  std::string port;
  for (const std::string& each : router.entries) {
    if (!each.ends_with("/tls") || each == "443/tls") return {};
    if (port.empty()) port = each.substr(0, each.find('/'));
  }
  return port;
}

void add(Asked asked, Routes& routes) {
  if (asked.rule.empty()) combine(asked);
  Router& router = asked.router;
  if (router.priority == 0) router.priority = static_cast<int64_t>(asked.rule.size());
  router.rule = asked.rule.empty() ? asked.told : asked.rule;
  if (asked.strips) asked.middleware.steps.push_back({Step::Kind::stripPrefix, asked.prefixes});
  if (!asked.middleware.steps.empty()) router.middlewares.push_back(router.name);
  if (asked.redirects) {
    Router plain = router;
    plain.name += "-to-https";
    plain.isTls = false;
    plain.entries.clear();
    // A request from a trusted proxy that has ended TLS is not redirected, and needs the guards.
    plain.middlewares.insert(plain.middlewares.begin(), plain.name);
    routes.middlewares.push_back(
        {plain.name, {{Step::Kind::redirectScheme, {"https", httpsPortOf(router), "permanent"}}}});
    routes.routers.push_back(std::move(plain));
  }
  if (!asked.middleware.steps.empty()) routes.middlewares.push_back(std::move(asked.middleware));
  routes.routers.push_back(std::move(asked.router));
  routes.services.push_back(std::move(asked.service));
}

}  // namespace

std::string balanceLabelRows() {
  std::string rows;
  for (const Option& each : options)
    rows.append("| `")
        .append(ownPrefix)
        .append("<name>.")
        .append(each.name)
        .append("` | ")
        .append(each.help)
        .append(" |\n");
  return rows;
}

void readBalanceLabels(const RouteSource& source, Routes& routes) {
  Identity identity = identityOf(source.labels);
  std::map<std::string, Asked> byName;
  for (auto label = source.labels.lower_bound(ownPrefix);
       label != source.labels.end() && label->first.starts_with(ownPrefix); ++label) {
    std::string_view rest = std::string_view(label->first).substr(ownPrefix.size());
    size_t dot = rest.find('.');
    if (dot == rest.npos || dot == 0)
      throw Problem{label->first, 0, "must have the form io.drover.lb.NAME.OPTION", ""};
    const std::string_view option = rest.substr(dot + 1);
    readOption(byName[std::string(rest.substr(0, dot))], label->first, option, label->second);
    if ((option == "host" || option == "users" || option == "allow" || option == "entry") &&
        parts(label->second).empty())
      routes.refusals.push_back(
          Problem{label->first, 0, "is empty; set its variable, or remove the label", ""}
              .message());
  }
  for (auto& named : byName) {
    auto& [name, asked] = named;
    const std::string& label =
        source.labels.lower_bound(std::string(ownPrefix) + name + ".")->first;
    if (!asked.isRoute && asked.middleware.steps.empty()) {
      limitTraefikRouter(name, label, asked.service, routes);
      continue;
    }
    const auto namesake = std::ranges::find_if(routes.routers, [&named](const Router& each) {
      return isTraefikRouter(each, named.first);
    });
    const bool hasNamesake = namesake != routes.routers.end();
    // The same name in two projects is two things.
    std::string full = identity.project.empty() ? name : identity.project + "/" + name;
    const bool collides = hasNamesake && namesake->name == full;
    const bool isIgnored = collides && !asked.hasGuard();
    const bool isSeparate = (!asked.hosts.empty() || !asked.rule.empty()) && !isIgnored;
    if (!isSeparate && (!hasNamesake || asked.isRoute) && hasRouterLabels(name, source.labels))
      routes.refusals.push_back(
          Problem{label, 0,
                  "under the name of a Traefik router, only users, allow, rate and the "
                  "timeouts apply, and the router must be enabled; use Traefik's labels, "
                  "or a route with another name and host",
                  ""}
              .message());
    if (hasNamesake && asked.fitsTraefikRouter()) {
      guardTraefikRouter(name, byName, label, routes);
      if (asked.service.responseTimeout.count() > 0 || asked.service.idleTimeout.count() > 0)
        limitTraefikRouter(name, label, asked.service, routes);
      continue;
    }
    // A path for all hosts would be a way around the router's own access control.
    if (hasNamesake && asked.hasGuard() && !asked.namesHostOrEntry() && !namesake->isTcp)
      asked.hosts = namesake->any;
    // Of two routers with one name, only the first is served.
    if (collides && !isIgnored) full += "+drover";
    asked.router.name = asked.router.service = asked.service.name = asked.middleware.name = full;
    asked.router.hasOwnLabels = true;
    std::string& target = asked.service.target.name;
    if (!target.empty() && !identity.project.empty() && target.find('/') == target.npos)
      target = identity.project + "/" + target;
    add(asked, routes);
  }
}

}  // namespace labels
