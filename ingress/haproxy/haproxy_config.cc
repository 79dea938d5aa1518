#include "ingress/haproxy/haproxy_config.h"

#include <algorithm>
#include <map>
#include <set>

#include "ingress/haproxy/haproxy_rules.h"
#include "ingress/haproxy/haproxy_writer.h"
#include "ingress/haproxy/request_paths.h"
#include "ingress/haproxy/route_tables.h"

namespace ingress {
namespace {

using namespace haproxy;

constexpr int spareDescriptors = 1'024;  // for listeners, checks and commands
// An HAProxy without Lua still serves the clients that begin with the TLS handshake.
constexpr const char* ifLua = ".if feature(LUA)";

// Returns whether HAProxy accepts PostgreSQL's request for TLS at an entry. It must leave that to
// the server if a router forwards connections that have no server name as they are.
bool answersPostgres(const EntryRoutes& routes, const HaproxySettings& settings) {
  const auto endsTls = [](const Route* each) {
    return each->router.isTls && !each->router.isPassedThrough;
  };
  const auto forwardsRequest = [&endsTls](const Route* each) {
    return !endsTls(each) && (!each->router.isTls || takesAllConnections(each->router));
  };
  return !settings.script.empty() && std::ranges::any_of(routes.tcp, endsTls) &&
         std::ranges::none_of(routes.tcp, forwardsRequest);
}

void writeGlobal(Writer& out, const HaproxySettings& settings, const Layout& layout,
                 bool hasPostgres) {
  out.begin("# Made by droverd of the labels of containers. It does not read changes.");
  out.line("global");
  out.line("  # generation " + std::to_string(layout.generation));
  out.line("  stats socket " + word(settings.socket) + " mode 600 level admin expose-fd listeners");
  if (!settings.user.empty()) out.line("  user " + word(settings.user));
  out.line("  expose-experimental-directives");  // for normalize-uri
  out.line("  nbthread " + std::to_string(settings.threads));
  // Each worker fills a table with one row for every descriptor that it may open.
  out.line("  fd-hard-limit " + std::to_string(2 * settings.maxConnections + spareDescriptors));
  // A buffer holds 64 KiB of headers, HAProxy's index of them, and the headers that it adds.
  out.line("  tune.bufsize 81920");
  out.line("  tune.maxrewrite 4096");
  out.line("  tune.http.maxhdr 1024");
  if (!settings.accessLog.empty())
    out.line("  log " + word(settings.accessLog) + " len 8192 format rfc5424 local0 info");
  // No command can replace the default certificate.
  out.line("  # default certificate " + word(settings.defaultCertificate));
  out.line("  ssl-default-bind-options ssl-min-ver TLSv1.2 no-tls-tickets");
  // Of TLS 1.2 those with forward secrecy and AEAD (RFC 9325, section 4.2).
  out.line("  ssl-default-bind-ciphers ECDHE+AES128+AESGCM:ECDHE+AESGCM:ECDHE+CHACHA20");
  const bool asksGuards = std::ranges::any_of(layout.pools, [](const BackendPool& each) {
    return each.kind.lines.find("lua.ask-guard") != std::string::npos;
  });
  if (asksGuards || hasPostgres) {
    out.line(ifLua);
    out.line("  lua-load " + word(settings.script));
    out.line(".endif");
  }
  out.line("defaults");
  out.line("  mode http");
  out.line("  timeout connect 2s");
  // Silence ends no exchange: 24 days is HAProxy's maximum. TCP keepalive finds dead peers.
  for (const std::string timeout : {"client", "server", "tunnel"})
    out.line("  timeout " + timeout + " 24d");
  for (const std::string side : {"clitcpka", "srvtcpka"}) {
    out.line("  option " + side);
    out.line("  " + side + "-idle 30s");
    out.line("  " + side + "-intvl 10s");
    out.line("  " + side + "-cnt 6");
  }
  out.line("  timeout client-fin 1m");
  // A server has to learn that its HTTP client has left. HAProxy 2.6 needs this in the frontend
  // too.
  out.line("  option abortonclose");
  out.line("  timeout queue 10s");
  out.line("  timeout http-request 10s");
  out.line("  timeout http-keep-alive 30s");
  // After a reload a kept connection ends with its next answer, not under a request on its way.
  out.line("  option idle-close-on-response");
  // Who cannot be reached is not asked twice.
  out.line("  retries 3");
  out.line("  option redispatch 1");
}

void writeForwarded(Writer& out, const Entry& entry, const HaproxySettings& settings) {
  const bool trustsAny = !settings.trusted.empty();
  const std::string unlessTrusted = trustsAny ? " unless " + clientIn(out, settings.trusted) : "";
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
  out.line(
      "  log-format '{\"time\":\"%[date,utime(%Y-%m-%dT%H:%M:%SZ)]\",\"client\":\"%ci\","
      "\"method\":\"%HM\",\"host\":\"%[var(txn.host),json(utf8s)]\","
      "\"path\":\"%[var(txn.path),json(utf8s)]\",\"status\":%ST,"
      "\"route\":\"%[var(txn.route),field(2,/)]\","
      "\"server\":\"%si:%sp\",\"bytes\":%B,\"duration_ms\":%Ta}'");
}

const std::string isWebhook = " if { path_beg /drover/webhooks/ /drover/hooks/ }";

// Limits the TLS handshake. Before version 2.9, only the timeout for a silent client does that, and
// it also ends an upload that pauses or a download that is not read.
void limitHandshake(Writer& out) {
  out.line(".if version_atleast(2.9)");
  out.line("  timeout client-hs 10s");
  out.line(".else");
  out.line("  timeout client 1h");
  out.line(".endif");
}

// Begins the frontend at the entry's port. `tls`: options of its bind lines.
void listenAt(Writer& out, const Entry& entry, const std::string& tls,
              const HaproxySettings& settings) {
  out.begin("frontend " + entry.name);
  out.opens(entry.port);
  std::string port = std::to_string(entry.port);
  out.line("  bind 0.0.0.0:" + port + tls);
  if (settings.hasIpv6) out.line("  bind [::]:" + port + " v6only" + tls);
  if (!tls.empty()) limitHandshake(out);
  if (entry.hearsProxies && !settings.trusted.empty())
    out.line("  tcp-request connection expect-proxy layer4 if " + clientIn(out, settings.trusted));
}

// Begins a frontend that ends TLS for whatever is sent to the backend "to:NAME". The PROXY protocol
// tells it of the client, and is believed only with the key.
void listenWithin(Writer& out, const std::string& name, const std::string& tls,
                  const HaproxySettings& settings) {
  out.begin("backend to:" + name);
  out.line("  mode tcp");
  out.line("  no option abortonclose");
  out.line("  server self " + innerSocket(name) + " send-proxy-v2 proxy-v2-options unique-id");
  out.line("frontend tls:" + name);
  out.line("  bind " + innerSocket(name) + " accept-proxy" + tls);
  limitHandshake(out);
  out.line("  tcp-request session reject unless { fc_pp_unique_id,field(1,/) -m str -- " +
           word(settings.innerKey) + " }");
}

std::string withCertificates(const HaproxySettings& settings) {
  return " ssl crt-list " + word(settings.certificates);
}

// Writes the rules that set txn.acls; see route_tables.h. `rule` begins each line. An ACL's line
// belongs to a route that uses it, which is rejected if the ACL is invalid.
void testAcls(Writer& out, const std::string& rule, const std::vector<std::string>& acls,
              const std::vector<const Route*>& routes) {
  std::map<std::string, std::string> users;
  for (const Route* route : routes) {
    if (users.size() == acls.size()) break;
    for (const std::string& each : aclsOf(route->router)) users.try_emplace(each, route->id);
  }
  out.line(rule + "set-var(txn.acls) str(-)");
  for (const std::string& each : acls)
    out.begin(rule + "set-var(txn.acls) var(txn.acls),concat(" + aclId(each) + ") if " + each,
              users[each]);
}

// Returns the expression that finds the row for txn.host and txn.path.
std::string findRow(const std::string& table, const std::string& acls = "var(txn.acls)") {
  return word(acls + ",concat(:,txn.host),concat(:,txn.path),map_reg(" + converterArgument(table) +
              ")");
}

// Sets txn.route. A request keeps its path, unless the canonical one leads to another route. These
// must be the frontend's last http-request rules.
void findRequestRoute(Writer& out, const std::vector<std::string>& acls,
                      const std::vector<const Route*>& routes, const std::string& table) {
  const auto findRoute = [&] {
    testAcls(out, request, acls, routes);
    out.begin(request + "set-var(txn.route) " + findRow(table));
  };
  findRoute();
  // Most requests skip the remaining rules of the frontend. Those of their backend still apply.
  out.line(request + "allow unless " + hasUnusualPath);
  readCanonicalPath(out);
  findRoute();
  out.line(request + "set-var(txn.sent_acls) var(txn.acls)");
  out.line(request + "set-var(txn.path) var(txn.canonical)");
  testAcls(out, request, acls, routes);
  // What held for the path as it was sent still counts, so that [^/]+ matches a%2Fb.
  out.begin(request + "set-var(txn.other) " +
            findRow(table, "var(txn.acls),concat(,txn.sent_acls)"));
  const std::string differs = "!{ var(txn.route),strcmp(txn.other) eq 0 }";
  normalizePath(out, differs);
  out.line(request + "set-var(txn.route) " + findRow(table) + " if " + differs);
  out.line(request + "set-var(txn.path) path");
}

const std::string useRoute = "  use_backend %[var(txn.route),field(1,/)]";

std::vector<const Route*> routesOfProtocol(const BalancePlan& plan, bool isTcp) {
  std::vector<const Route*> routes;
  for (const Route& each : plan.routes) {
    if (each.router.isTcp == isTcp && needsBackend(each)) routes.push_back(&each);
  }
  return routes;
}

// Routes connections by the server name in their TLS handshake, if any router depends on it.
void routeConnections(Writer& out, const EntryRoutes& routes, const BalancePlan& plan,
                      const Layout& layout, const HaproxySettings& settings) {
  const std::string rule = "  tcp-request content ";
  out.line("  mode tcp");
  out.line("  unique-id-format " + format(settings.innerKey) + "/%[var(txn.route),field(2,/)]");
  const bool isHttps = routes.entry.kind == Entry::Kind::tls;
  auto takesAll = [](const Route* each) { return takesAllConnections(each->router); };
  const bool hasPostgres = answersPostgres(routes, settings);
  if (isHttps || hasPostgres || !std::ranges::all_of(routes.tcp, takesAll)) {
    out.line("  tcp-request inspect-delay 5s");
    if (hasPostgres) {
      out.line(ifLua);
      // These are the messages GSSENCRequest and SSLRequest.
      out.line(rule + "lua.answer-postgres N if { req.payload(0,8) -m bin 0000000804d21630 }");
      out.line(rule + "lua.answer-postgres S if { req.payload(0,8) -m bin 0000000804d2162f }");
      out.line(".endif");
    }
    out.line(rule + "set-var(txn.host) req.ssl_sni,lower,field(1,:) if { req.ssl_hello_type 1 }");
  }
  testAcls(out, rule, layout.frontends.tcpAcls, routesOfProtocol(plan, true));
  out.begin(rule + "set-var(txn.route) " +
            findRow(settings.tables + "/" + tableName(routes.entry, true)));
  if (isHttps && layout.frontends.answersChallenge)
    out.line("  use_backend to:acme.tls if { req.ssl_alpn -m str acme-tls/1 }");
  out.line(useRoute);
}

void routeRequests(Writer& out, const Entry& entry, const BalancePlan& plan, const Layout& layout,
                   const HaproxySettings& settings) {
  out.line(request + "set-var(txn.host) req.hdr(host),field(1,:),lower,rtrim(.)");
  out.line(request + "set-var(txn.path) path");
  if (!settings.accessLog.empty()) writeLog(out);
  if (!settings.thumbprint.empty())
    out.line(request + "return status 200 content-type text/plain lf-string '%[path,field(4,/)]." +
             settings.thumbprint +
             "' if { path -m reg '^/\\.well-known/acme-challenge/[A-Za-z0-9_-]+$' }");
  writeForwarded(out, entry, settings);
  // The tokens of webhooks are in no log, even if the request is rejected.
  if (!settings.webhooks.empty()) out.line(request + "set-log-level silent" + isWebhook);
  findRequestRoute(out, layout.frontends.httpAcls, routesOfProtocol(plan, false),
                   settings.tables + "/" + tableName(entry, false));
  if (!settings.webhooks.empty()) out.line("  use_backend webhooks" + isWebhook);
  out.line(useRoute);
  out.line("  default_backend none");
}

// An entry for https has a second stage only while it shares its port.
void writeEntry(Writer& out, const EntryRoutes& routes, const BalancePlan& plan,
                const Layout& layout, const HaproxySettings& settings) {
  const Entry& entry = routes.entry;
  const bool isHttps = entry.kind == Entry::Kind::tls;
  const std::string tls = isHttps ? withCertificates(settings) + " alpn h2,http/1.1" : "";
  if (routesConnections(entry, layout)) {
    listenAt(out, entry, "", settings);
    routeConnections(out, routes, plan, layout, settings);
    if (!isHttps) return;
    listenWithin(out, entry.name, tls, settings);
  } else {
    listenAt(out, entry, tls, settings);
  }
  routeRequests(out, entry, plan, layout, settings);
}

void writeServers(Writer& out, const std::string& options, const Slots& slots) {
  for (size_t place = 0; place < slots.size(); place++) {
    const Server& slot = slots[place];
    const std::string name = slotName(place);
    if (slot.container.empty()) {
      out.both({"  server ", name, " 127.0.0.1:1", options, " disabled"},
               {"  server ", name, " ", options});
      continue;
    }
    out.both({"  server ", name, " ", slot.address, ":", std::to_string(slot.port), options,
              " weight ", std::to_string(slot.weight), slot.isStopping ? " disabled" : ""},
             {"  server ", name, " ", options});
  }
}

// `written` has the user lists that other pools have written.
void writePool(Writer& out, const BackendPool& pool, const AllSlots& slots,
               std::set<std::string_view>& written) {
  if (pool.backends.empty()) return;
  for (std::string_view lists = pool.kind.userLists; !lists.empty();) {
    const std::string_view list = lists.substr(0, std::min(lists.find("\n\n"), lists.size()) + 2);
    lists.remove_prefix(list.size());
    if (!written.insert(list).second) continue;
    out.begin("", pool.backends.front().route);
    out.lines(list);
  }
  for (const Backend& each : pool.backends) {
    out.begin((pool.kind.isGuard ? "listen " : "backend ") + each.name, each.route);
    out.both({"  # ", each.route.empty() ? "spare" : each.route}, {});
    out.lines(pool.kind.lines);
    writeServers(out, pool.kind.serverOptions, slots.at(each.name));
  }
}

}  // namespace

std::string HaproxyConfig::routeOfLine(size_t line) const {
  const auto next = std::find_if(sections.begin(), sections.end(),
                                 [line](const auto& each) { return each.first > line; });
  return next == sections.begin() ? "" : std::prev(next)->second;
}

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

HaproxyConfig haproxyConfig(const BalancePlan& plan, const Layout& layout, const AllSlots& slots,
                            const HaproxySettings& settings) {
  Writer out;
  const std::map<std::string, EntryRoutes> entries = routesByEntry(plan);
  writeGlobal(out, settings, layout, std::ranges::any_of(entries, [&settings](const auto& each) {
                return answersPostgres(each.second, settings);
              }));
  bool hasConnections = false;
  for (const auto& [name, routes] : entries) {
    writeEntry(out, routes, plan, layout, settings);
    hasConnections = hasConnections || routesConnections(routes.entry, layout);
  }
  if (hasConnections && !settings.defaultCertificate.empty()) {
    // PostgreSQL's clients require this protocol if they begin with the handshake. Others get none.
    listenWithin(out, tcpTlsStage, withCertificates(settings) + " alpn postgresql", settings);
    out.line("  mode tcp");
    out.line("  use_backend %[fc_pp_unique_id,field(2,/)]");
  }
  if (layout.frontends.answersChallenge) {
    listenWithin(out, "acme.tls", " ssl crt " + word(settings.challenge) + " alpn acme-tls/1",
                 settings);
    out.line("  mode tcp");
  }
  out.begin("backend " + loginsTable);
  out.line("  stick-table type binary len 32 size 10k expire 10m");
  out.begin("backend " + failedLoginsTable);
  out.line("  stick-table type binary len 32 size 10k expire 10s store gpc0_rate(5s)");
  out.begin("backend none");
  out.line(request + "return status 404");
  if (!settings.webhooks.empty()) {
    out.begin("backend webhooks");
    out.line("  server droverd " + settings.webhooks);
  }
  std::set<std::string_view> userLists;
  for (const BackendPool& pool : layout.pools) writePool(out, pool, slots, userLists);
  return out.finish();
}

}  // namespace ingress
