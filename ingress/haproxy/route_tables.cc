#include "ingress/haproxy/route_tables.h"

#include <algorithm>
#include <cctype>
#include <optional>

#include "base/digest.h"
#include "base/text.h"
#include "ingress/haproxy/haproxy_rules.h"
#include "ingress/haproxy/request_paths.h"

namespace ingress {
namespace {

using labels::Condition;
using labels::Matcher;

// A row has to fit into HAProxy's buffer. Longer values become ACLs.
constexpr size_t maxValueInRow = 512;

// Writes every byte that is not a letter or a digit as `mark` and two hexadecimal digits.
std::string hexEscaped(std::string_view text, std::string_view mark) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string escaped;
  for (const char each : text) {
    const auto byte = static_cast<unsigned char>(each);
    if (std::isalnum(byte)) {
      escaped += each;
    } else {
      escaped.append(mark).append(1, digits[byte >> 4]).append(1, digits[byte & 15]);
    }
  }
  return escaped;
}

std::string literalPattern(std::string_view text) {
  return hexEscaped(text, "\\x");
}

// Recognizes the expressions that labels::hostMatcher() returns for *.example.com.
std::optional<std::string> wildcardPattern(std::string_view expression) {
  const bool isDeep = expression.starts_with("^.+");
  if ((!isDeep && !expression.starts_with("^[^.]+")) || !expression.ends_with('$'))
    return std::nullopt;
  expression.remove_prefix(expression.find('+') + 1);
  expression.remove_suffix(1);
  std::string domain;
  for (; !expression.empty(); expression.remove_prefix(1)) {
    if (expression.starts_with("\\.")) {
      expression.remove_prefix(1);
    } else if (!std::isalnum(static_cast<unsigned char>(expression[0])) && expression[0] != '-') {
      return std::nullopt;
    }
    domain += expression[0];
  }
  return (isDeep ? "[^:]+" : "[^.:]+") + literalPattern(base::lowered(domain));
}

std::optional<std::string> hostPattern(const Matcher& matcher) {
  if (matcher.kind != Matcher::Kind::host && matcher.kind != Matcher::Kind::serverName)
    return std::nullopt;
  if (matcher.isRegex) return wildcardPattern(matcher.value);
  if (matcher.value.contains(':')) return std::nullopt;
  return literalPattern(base::lowered(matcher.value));
}

std::optional<std::string> pathPattern(const Matcher& matcher) {
  if (matcher.isRegex || !haproxy::isPlainPath(matcher.value)) return std::nullopt;
  if (matcher.kind == Matcher::Kind::path) return literalPattern(matcher.value) + "$";
  if (matcher.kind == Matcher::Kind::pathPrefix) return literalPattern(matcher.value);
  return std::nullopt;
}

bool alwaysHolds(const Matcher& matcher) {
  return matcher.kind == Matcher::Kind::serverName && matcher.value == "*";
}

struct RowPattern {
  std::string expression;
  std::vector<std::string> acls;
};

RowPattern patternOf(const Condition& condition) {
  RowPattern pattern{"^", {}};
  std::optional<std::string> host, path;
  for (const Matcher& each : condition) {
    if (alwaysHolds(each)) continue;
    if (!each.isNot && each.value.size() <= maxValueInRow) {
      if (!host) {
        host = hostPattern(each);
        if (host) continue;
      }
      if (!path) {
        path = pathPattern(each);
        if (path) continue;
      }
    }
    pattern.acls.push_back(haproxy::aclOf(each));
    pattern.expression += (each.isNot ? "(?![^:]*" : "(?=[^:]*") + aclId(pattern.acls.back()) + ")";
  }
  pattern.expression += "[^:]*+:" + host.value_or("[^:]*+") + ":" + path.value_or("");
  return pattern;
}

using BackendNames = std::map<std::string_view, std::string_view>;  // by the route's ID

std::string rowsOf(const Route& route, const std::string& value) {
  std::string rows;
  for (const Condition& each : route.router.any)
    rows += patternOf(each).expression + " " + value + "\n";
  return rows;
}

std::string requestTable(const EntryRoutes& routes, const LayoutNeeds& needs,
                         const BackendNames& backends) {
  std::string rows;
  for (const Route* route : routes.http) {
    std::string value = std::string(backends.at(route->id)) + "/" + route->id;
    for (const std::string& each : needs.routes.at(route->id).backend.parameters)
      value += "/" + hexEscaped(each, "%");
    rows += rowsOf(*route, value);
  }
  return rows + "^ none/none\n";
}

std::string connectionTable(const EntryRoutes& routes, const BackendNames& backends) {
  std::string named, others;
  for (const Route* route : routes.tcp) {
    const labels::Router& router = route->router;
    const bool endsTls = router.isTls && !router.isPassedThrough;
    const std::string stage = endsTls ? "to:" + tcpTlsStage + "/" : "";
    (takesAllConnections(router) ? others : named) +=
        rowsOf(*route, stage + std::string(backends.at(route->id)));
  }
  const std::string https = "to:" + routes.entry.name;
  // As in Traefik, the exact host of a router with tls comes first, and HostSNI(`*`) comes last.
  std::string first, later;
  for (const Route* route : routes.tcp.empty() ? std::vector<const Route*>() : routes.http) {
    for (const Condition& condition : route->router.any) {
      for (const Matcher& each : condition) {
        const std::optional<std::string> host = each.isNot ? std::nullopt : hostPattern(each);
        if (host && each.value.size() <= maxValueInRow)
          (each.isRegex || !route->router.isTls ? later : first) +=
              "^[^:]*+:" + *host + ": " + https + "\n";
      }
    }
  }
  // HAProxy closes a connection whose backend does not exist.
  return first + named + later + others + "^ " +
         (routes.entry.kind == Entry::Kind::tls ? https : "-") + "\n";
}

}  // namespace

std::vector<std::string> aclsOf(const labels::Router& router) {
  std::vector<std::string> acls;
  for (const Condition& condition : router.any) {
    for (std::string& each : patternOf(condition).acls) acls.push_back(std::move(each));
  }
  return acls;
}

std::string aclId(std::string_view acl) {
  return "t" + base::sha256(acl).substr(0, 16);
}

bool takesAllConnections(const labels::Router& router) {
  return std::ranges::all_of(
      router.any, [](const Condition& each) { return std::ranges::all_of(each, alwaysHolds); });
}

std::map<std::string, EntryRoutes> routesByEntry(const BalancePlan& plan) {
  std::map<std::string, EntryRoutes> entries;
  for (const Route& route : plan.routes) {
    for (const Entry& entry : route.entries) {
      EntryRoutes& routes = entries[entry.name];
      routes.entry = entry;
      (route.router.isTcp ? routes.tcp : routes.http).push_back(&route);
    }
  }
  for (const Entry& each : plan.opened) entries[each.name].entry = each;
  return entries;
}

bool routesConnections(const Entry& entry, const Layout& layout) {
  if (entry.kind != Entry::Kind::tls) return entry.kind == Entry::Kind::tcp;
  return layout.frontends.answersChallenge || layout.frontends.sharedPorts.contains(entry.port);
}

std::string tableName(const Entry& entry, bool isForConnections) {
  return std::to_string(entry.port) + (isForConnections ? "-connections.map" : "-requests.map");
}

RouteTables routeTables(const BalancePlan& plan, const LayoutNeeds& needs, const Layout& layout) {
  BackendNames backends;
  for (const BackendPool& pool : layout.pools) {
    for (const Backend& each : pool.backends) backends[each.route] = each.name;
  }
  RouteTables tables;
  for (const auto& [name, routes] : routesByEntry(plan)) {
    if (routesConnections(routes.entry, layout))
      tables[tableName(routes.entry, true)] = connectionTable(routes, backends);
    if (routes.entry.takesHttp())
      tables[tableName(routes.entry, false)] = requestTable(routes, needs, backends);
  }
  return tables;
}

}  // namespace ingress
