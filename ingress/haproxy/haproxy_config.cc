#include "ingress/haproxy/haproxy_config.h"

#include <algorithm>
#include <map>
#include <utility>

#include "ingress/haproxy/haproxy_rules.h"
#include "ingress/haproxy/haproxy_writer.h"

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
  // Of TLS 1.2 those with forward secrecy and AEAD (RFC 9325, section 4.2).
  out.line("  ssl-default-bind-ciphers ECDHE+AES128+AESGCM:ECDHE+AESGCM:ECDHE+CHACHA20");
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
  // After a reload a kept connection ends with its next answer, not under a request on its way.
  out.line("  option idle-close-on-response");
  // Who cannot be reached is not asked twice.
  out.line("  retries 3");
  out.line("  option redispatch 1");
}

void writeForwarded(Writer& out, const Entry& entry, const HaproxySettings& settings) {
  const bool trustsAny = !settings.trusted.empty();
  const std::string unlessTrusted =
      trustsAny ? " unless { src --" + subnets(settings.trusted) + " }" : "";
  for (const char* header : {"X-Forwarded- -m beg", "Forwarded", "X-Real-IP"})
    out.line(request + "del-header " + header + unlessTrusted);
  auto set = [&](const std::string& header, const std::string& value) {
    out.line(request + "add-header " + header + " " + value +
             (trustsAny ? " unless { req.hdr(" + header + ") -m found }" : ""));
  };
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

const std::string isWebhook = " if { path_beg /drover/webhooks/ /drover/hooks/ }";

using Routes = std::vector<const Route*>;

// Begins the frontend at the entry's port. `tls`: options of its bind lines.
void listenAt(Writer& out, const Entry& entry, const std::string& tls,
              const HaproxySettings& settings) {
  out.begin("frontend " + entry.name);
  out.opens(entry.port);
  std::string port = std::to_string(entry.port);
  out.line("  bind 0.0.0.0:" + port + tls);
  if (settings.hasIpv6) out.line("  bind [::]:" + port + " v6only" + tls);
  if (entry.hearsProxies && !settings.trusted.empty())
    out.line("  tcp-request connection expect-proxy layer4 if { src --" +
             subnets(settings.trusted) + " }");
}

// Begins a frontend that ends TLS for whatever is sent to the backend "to:NAME". The PROXY protocol
// tells it of the client, and is believed only with the key.
void listenWithin(Writer& out, const std::string& name, const std::string& tls,
                  const HaproxySettings& settings) {
  out.begin("backend to:" + name);
  out.line("  mode tcp");
  out.line("  server self " + innerSocket(name) + " send-proxy-v2 proxy-v2-options unique-id");
  out.line("frontend tls:" + name);
  out.line("  bind " + innerSocket(name) + " accept-proxy" + tls);
  out.line("  tcp-request session reject unless { fc_pp_unique_id -m str -- " +
           word(settings.innerKey) + " }");
}

std::string withCertificates(const HaproxySettings& settings) {
  return " ssl crt-list " + word(settings.certificates);
}

bool endsTls(const Route& route) {
  return route.router.isTcp && route.router.isTls && !route.router.isPassedThrough;
}

void useBackends(Writer& out, const Routes& routes) {
  for (const Route* route : routes) {
    for (const Condition& each : route->router.any) {
      std::string test = testOf(each);
      out.begin((endsTls(*route) ? "  use_backend to:" : "  use_backend ") + route->id +
                    (test.empty() ? "" : " if" + test),
                route->id);
    }
  }
}

// Sends connections on by the name in their TLS, if at all. `http`: routes at the same port.
void routeConnections(Writer& out, const Entry& entry, const Routes& tcp, const Routes& http,
                      const HaproxySettings& settings) {
  out.line("  mode tcp");
  out.line("  unique-id-format " + format(settings.innerKey));
  const bool isHttps = entry.kind == Entry::Kind::tls;
  Routes named, others;
  for (const Route* route : tcp) {
    bool isForAll = std::all_of(route->router.any.begin(), route->router.any.end(),
                                [](const Condition& each) { return testOf(each).empty(); });
    (isForAll ? others : named).push_back(route);
  }
  if (isHttps || !named.empty()) {
    out.line("  tcp-request inspect-delay 5s");
    out.line("  tcp-request content accept if { req.ssl_hello_type 1 }");
  }
  if (isHttps && !settings.challenge.empty())
    out.line("  use_backend to:acme.tls if { req.ssl_alpn -m str acme-tls/1 }");
  useBackends(out, named);
  // HostSNI(`*`) gets what no router for https names.
  for (const Route* route : others.empty() ? Routes() : http) {
    for (const Condition& each : route->router.any) {
      if (std::string host = exactHost(each); !host.empty())
        out.begin("  use_backend to:" + entry.name + " if { req.ssl_sni -i -- " + word(host) + " }",
                  route->id);
    }
  }
  useBackends(out, others);
  if (isHttps) out.begin("  default_backend to:" + entry.name);
}

void routeRequests(Writer& out, const Entry& entry, const Routes& routes,
                   const HaproxySettings& settings) {
  out.line(request + "set-var(txn.host) req.hdr(host),field(1,:),lower,rtrim(.)");
  if (!settings.accessLog.empty()) writeLog(out);
  if (!settings.thumbprint.empty())
    out.line(request + "return status 200 content-type text/plain lf-string '%[path,field(4,/)]." +
             settings.thumbprint +
             "' if { path -m reg '^/\\.well-known/acme-challenge/[A-Za-z0-9_-]+$' }");
  writeForwarded(out, entry, settings);
  if (!settings.webhooks.empty()) {
    // Their tokens are in no log.
    out.line(request + "set-log-level silent" + isWebhook);
    out.line("  use_backend webhooks" + isWebhook);
  }
  useBackends(out, routes);
  out.begin("  default_backend none");
}

// An entry for https has a second stage only while it shares its port.
void writeEntry(Writer& out, const Entry& entry, const Routes& routes,
                const HaproxySettings& settings) {
  Routes tcp, http;
  for (const Route* each : routes) (each->router.isTcp ? tcp : http).push_back(each);
  const bool isHttps = entry.kind == Entry::Kind::tls;
  const std::string tls = isHttps ? withCertificates(settings) + " alpn h2,http/1.1" : "";
  if (!tcp.empty() || (isHttps && !settings.challenge.empty())) {
    listenAt(out, entry, "", settings);
    routeConnections(out, entry, tcp, http, settings);
    if (!isHttps) return;
    listenWithin(out, entry.name, tls, settings);
  } else {
    listenAt(out, entry, tls, settings);
  }
  routeRequests(out, entry, http, settings);
}

std::string serverOptions(const labels::RoutedService& service) {
  std::string options;
  // The way to containers is the mesh; who is outside has to prove his name.
  if (service.scheme == "https" && service.host.empty()) options += " ssl verify none";
  if (service.scheme == "https" && !service.host.empty())
    options += " ssl verify required ca-file @system-ca sni " + word("str(" + service.host + ")") +
               " check-sni " + word(service.host);
  if (service.scheme == "https") options += " alpn h2,http/1.1 check-alpn http/1.1";
  if (service.scheme == "h2c") options += " proto h2";
  if (service.proxyProtocol)
    options += service.proxyProtocol == 1 ? " send-proxy" : " send-proxy-v2";
  if (service.slowStart.count())
    options += " slowstart " + std::to_string(service.slowStart.count()) + "ms";
  if (!service.check.path.empty())
    options += " check inter " + std::to_string(service.check.interval.count()) + "ms";
  return options;
}

void writeCookie(Writer& out, const labels::StickyCookie& cookie, const HaproxySettings& settings) {
  if (cookie.name.empty()) return;
  std::string line = "  cookie " + word(cookie.name) + " insert indirect nocache dynamic";
  if (cookie.isHttpOnly) line += " httponly";
  if (cookie.isSecure) line += " secure";
  if (!cookie.sameSite.empty()) line += " attr SameSite=" + cookie.sameSite;
  if (!cookie.domain.empty()) line += " attr " + word("Domain=" + cookie.domain);
  if (!cookie.path.empty()) line += " attr " + word("Path=" + cookie.path);
  if (cookie.maxAge) line += " attr Max-Age=" + std::to_string(cookie.maxAge);
  out.line(line);
  out.line("  dynamic-cookie-key " + word(settings.cookieKey));
}

void writeCheck(Writer& out, const labels::ServerCheck& check) {
  if (check.path.empty()) return;
  out.line("  timeout check " + std::to_string(check.timeout.count()) + "ms");
  out.line("  option httpchk");
  std::string send = "  http-check send meth " + word(check.method) + " uri " + word(check.path);
  for (const auto& [name, value] : check.headers)
    send += " hdr " + word(name) + " " + format(value);
  out.line(send);
  out.line("  http-check expect status " +
           (check.status ? std::to_string(check.status) : "200-399"));
}

// What servers get as Host where they are not to get the client's.
std::string hostOf(const Route& route) {
  const labels::RoutedService& service = route.service;
  std::string host = service.host.empty() ? route.id : service.host;
  if (host.find(':') != host.npos) host = "[" + host + "]";
  bool isUsual = service.port == (service.scheme == "https" ? 443 : 80);
  return isUsual ? host : host + ":" + std::to_string(service.port);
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
  out.line("  bind " + innerSocket(route.id));
  out.line("  balance roundrobin");
  writeServers(out, route, slots);
}

void writeRoute(Writer& out, const Route& route, const Slots& slots,
                const HaproxySettings& settings) {
  auto usersOf = [&](const Step& step) {
    return "users_" + route.id + "_" + std::to_string(&step - route.steps.data());
  };
  if (endsTls(route)) {
    listenWithin(out, route.id, withCertificates(settings), settings);
    out.line("  mode tcp");
    out.line("  default_backend " + route.id);
  }
  for (const Step& step : route.steps) {
    if (step.kind != Step::Kind::basicAuth || !route.problem.empty()) continue;
    out.begin("userlist " + usersOf(step), route.id);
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
  if (route.router.isTcp) {
    // Its only steps are lists of allowed addresses.
    for (const Step& step : route.steps)
      out.line("  tcp-request content reject unless { src --" + subnets(step.words) + " }");
  } else {
    for (const Step& step : route.steps) write(out, step, usersOf(step));
    if (!route.service.passesHost) out.line(request + "set-header Host " + format(hostOf(route)));
    writeCookie(out, route.service.cookie, settings);
  }
  out.line(route.service.usesLeast ? "  balance leastconn" : "  balance roundrobin");
  writeCheck(out, route.service.check);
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
  std::map<std::string, std::pair<Entry, Routes>> entries;
  for (const Route& route : plan.routes) {
    for (const Entry& entry : route.entries) {
      auto& [opened, routes] = entries[entry.name];
      opened = entry;
      routes.push_back(&route);
    }
  }
  for (const Entry& each : plan.opened) entries[each.name].first = each;
  for (const auto& [name, opened] : entries) writeEntry(out, opened.first, opened.second, settings);
  if (!settings.challenge.empty()) {
    listenWithin(out, "acme.tls", " ssl crt " + word(settings.challenge) + " alpn acme-tls/1",
                 settings);
    out.line("  mode tcp");
  }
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
