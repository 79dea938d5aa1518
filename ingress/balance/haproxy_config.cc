#include "ingress/balance/haproxy_config.h"

#include <algorithm>
#include <map>
#include <utility>

#include "ingress/balance/haproxy_rules.h"
#include "ingress/balance/haproxy_writer.h"

namespace ingress {
namespace {

using labels::Condition;
using labels::Step;
using namespace haproxy;

void writeGlobal(Writer& out, const HaproxySettings& settings, bool hasGuards) {
  out.begin("# Made by droverd of the labels of containers. It does not read changes.");
  out.line("global");
  out.line("  stats socket " + word(settings.socket) + " mode 600 level admin expose-fd listeners");
  if (!settings.user.empty()) out.line("  user " + word(settings.user));
  out.line("  hard-stop-after 5m");
  if (!settings.accessLog.empty())
    out.line("  log " + word(settings.accessLog) + " len 8192 format rfc5424 local0 info");
  out.line("  # certificates " + std::to_string(settings.certificateState));
  out.line("  ssl-default-bind-options ssl-min-ver TLSv1.2 no-tls-tickets");
  if (hasGuards) out.line("  lua-load " + word(settings.script));
  out.line("defaults");
  out.line("  mode http");
  out.line("  timeout connect 2s");
  out.line("  timeout client 1m");
  out.line("  timeout server 1m");
  out.line("  timeout queue 10s");
  out.line("  timeout http-request 10s");
  out.line("  timeout http-keep-alive 30s");
  out.line("  timeout tunnel 1h");
  // Who cannot be reached is not asked twice.
  out.line("  retries 3");
  out.line("  option redispatch 1");
}

void writeForwarded(Writer& out, const Entry& entry, const HaproxySettings& settings) {
  std::string unless;
  auto set = [&](const std::string& header, const std::string& value) {
    std::string test = settings.trusted.empty() ? ""
                                                : " unless { src --" + subnets(settings.trusted) +
                                                      " } { req.hdr(" + header + ") -m found }";
    out.line(request + "set-header " + header + " " + value + test);
  };
  if (settings.trusted.empty()) {
    out.line(request + "del-header X-Forwarded-For");
  } else {
    out.line(request + "del-header X-Forwarded-For unless { src --" + subnets(settings.trusted) +
             " }");
  }
  out.line("  option forwardfor");
  set("X-Real-IP", "%[src]");
  set("X-Forwarded-Proto", entry.kind == Entry::Kind::tls ? "https" : "http");
  set("X-Forwarded-Host", "%[req.hdr(host)]");
  set("X-Forwarded-Port", std::to_string(entry.port));
}

// One line of JSON for each request.
void writeLog(Writer& out) {
  out.line("  log global");
  out.line(request + "set-var(txn.path) path");
  out.line(
      "  log-format '{\"time\":\"%[date,utime(%Y-%m-%dT%H:%M:%SZ)]\",\"client\":\"%ci\","
      "\"method\":\"%HM\",\"host\":\"%[var(txn.host),json(utf8s)]\","
      "\"path\":\"%[var(txn.path),json(utf8s)]\",\"status\":%ST,\"route\":\"%b\","
      "\"server\":\"%si:%sp\",\"bytes\":%B,\"duration_ms\":%Ta}'");
}

const std::string isWebhook = " if { path_beg /drover/hooks/ }";

void writeEntry(Writer& out, const Entry& entry, const std::vector<const Route*>& routes,
                const HaproxySettings& settings) {
  out.begin("frontend " + entry.name);
  out.opens(entry.port);
  std::string port = std::to_string(entry.port);
  std::string tls = entry.kind == Entry::Kind::tls
                        ? " ssl crt-list " + word(settings.certificates) + " alpn h2,http/1.1"
                        : "";
  out.line("  bind 0.0.0.0:" + port + tls);
  if (settings.hasIpv6) out.line("  bind [::]:" + port + " v6only" + tls);
  if (entry.hearsProxies && !settings.trusted.empty())
    out.line("  tcp-request connection expect-proxy layer4 if { src --" +
             subnets(settings.trusted) + " }");
  if (entry.kind == Entry::Kind::tcp) {
    out.line("  mode tcp");
    bool looksForNames = std::any_of(routes.begin(), routes.end(), [](const Route* route) {
      return std::any_of(route->router.any.begin(), route->router.any.end(),
                         [](const Condition& each) { return !testOf(each).empty(); });
    });
    if (looksForNames) {
      out.line("  tcp-request inspect-delay 5s");
      out.line("  tcp-request content accept if { req.ssl_hello_type 1 }");
    }
  } else {
    out.line(request + "set-var(txn.host) req.hdr(host),field(1,:),lower,rtrim(.)");
    if (!settings.accessLog.empty()) writeLog(out);
    if (!settings.thumbprint.empty())
      out.line(request +
               "return status 200 content-type text/plain lf-string '%[path,field(4,/)]." +
               settings.thumbprint +
               "' if { path -m reg '^/\\.well-known/acme-challenge/[A-Za-z0-9_-]+$' }");
    writeForwarded(out, entry, settings);
    if (!settings.webhooks.empty()) {
      // Their tokens are in no log.
      out.line(request + "set-log-level silent" + isWebhook);
      out.line("  use_backend webhooks" + isWebhook);
    }
  }
  for (const Route* route : routes) {
    for (const Condition& each : route->router.any) {
      std::string test = testOf(each);
      out.begin("  use_backend " + route->id + (test.empty() ? "" : " if" + test), route->id);
    }
  }
  if (entry.kind != Entry::Kind::tcp) out.begin("  default_backend none");
}

std::string serverOptions(const labels::RoutedService& service) {
  std::string options;
  if (service.scheme == "https") options += " ssl verify none";
  if (service.scheme == "h2c") options += " proto h2";
  if (service.proxyProtocol)
    options += service.proxyProtocol == 1 ? " send-proxy" : " send-proxy-v2";
  if (!service.checkPath.empty())
    options += " check inter " + std::to_string(service.checkInterval.count()) + "ms";
  return options;
}

void writeCookie(Writer& out, const labels::RoutedService& service,
                 const HaproxySettings& settings) {
  if (service.cookie.empty()) return;
  std::string line = "  cookie " + word(service.cookie) + " insert indirect nocache dynamic";
  if (service.isCookieHttpOnly) line += " httponly";
  if (service.isCookieSecure) line += " secure";
  if (!service.cookieSameSite.empty()) line += " attr SameSite=" + service.cookieSameSite;
  out.line(line);
  out.line("  dynamic-cookie-key " + word(settings.cookieKey));
}

void writeServers(Writer& out, const Route& route, const Slots& slots) {
  std::string options = serverOptions(route.service);
  for (size_t place = 0; place < slots.size(); place++) {
    const Server& slot = slots[place];
    std::string begin = "  server " + slotName(place) + " ";
    bool isThere = !slot.container.empty();
    std::string at = isThere ? slot.address + ":" + std::to_string(slot.port) : "127.0.0.1:1";
    std::string state = isThere ? " weight " + std::to_string(slot.weight) : "";
    if (!isThere || slot.isStopping) state += " disabled";
    out.both(begin + at + options + state, begin + options);
  }
}

void writeGuard(Writer& out, const Route& route, const Slots& slots) {
  out.begin("listen " + route.id, route.id);
  out.line("  bind " + guardSocket(route.id));
  out.line("  balance roundrobin");
  writeServers(out, route, slots);
}

void writeRoute(Writer& out, const Route& route, const Slots& slots,
                const HaproxySettings& settings) {
  std::string users;
  for (const Step& step : route.steps) {
    if (step.kind != Step::Kind::basicAuth || !route.problem.empty()) continue;
    users = "users_" + route.id;
    out.begin("userlist " + users, route.id);
    for (size_t i = 3; i < step.words.size(); i++) {
      size_t colon = step.words[i].find(':');
      out.line("  user " + word(step.words[i].substr(0, colon)) + " password " +
               word(step.words[i].substr(colon + 1)));
    }
  }
  out.begin("backend " + route.id, route.id);
  if (route.router.isTcp) out.line("  mode tcp");
  if (!route.problem.empty()) {
    out.line(route.router.isTcp ? "  tcp-request content reject" : request + "return status 503");
    return;
  }
  if (!route.router.isTcp) {
    for (const Step& step : route.steps) write(out, step, users);
    writeCookie(out, route.service, settings);
  }
  out.line(route.service.usesLeast ? "  balance leastconn" : "  balance roundrobin");
  if (!route.service.checkPath.empty()) {
    out.line("  timeout check " + std::to_string(route.service.checkTimeout.count()) + "ms");
    out.line("  option httpchk");
    out.line("  http-check send meth GET uri " + word(route.service.checkPath));
    out.line("  http-check expect status 200-399");
  }
  writeServers(out, route, slots);
}

}  // namespace

std::string haproxyWord(std::string_view text, bool isFormat) {
  std::string quoted = "'";
  for (char each : text) {
    if (each == '\'') {
      quoted += "'\\''";
    } else {
      if (each == '%' && isFormat) quoted += '%';
      quoted += each;
    }
  }
  return quoted + "'";
}

HaproxyConfig haproxyConfig(const BalancePlan& plan, const AllSlots& slots,
                            const HaproxySettings& settings) {
  Writer out;
  writeGlobal(out, settings, plan.hasGuards);
  std::map<std::string, std::pair<Entry, std::vector<const Route*>>> entries;
  for (const Route& route : plan.routes) {
    for (const Entry& entry : route.entries) {
      auto& [opened, routes] = entries[entry.name];
      opened = entry;
      routes.push_back(&route);
    }
  }
  for (const Entry& each : plan.opened) entries[each.name].first = each;
  for (const auto& [name, opened] : entries) writeEntry(out, opened.first, opened.second, settings);
  out.begin("backend none");
  out.line(request + "return status 404");
  if (!settings.webhooks.empty()) {
    out.begin("backend webhooks");
    out.line("  server droverd " + settings.webhooks);
  }
  for (const Route& route : plan.routes) {
    if (!route.entries.empty()) writeRoute(out, route, slots.at(route.id), settings);
    if (route.isGuard && route.problem.empty()) writeGuard(out, route, slots.at(route.id));
  }
  return out.finish();
}

}  // namespace ingress
