#include "ingress/haproxy/backend_kind.h"

#include "base/digest.h"
#include "base/system_ca.h"
#include "ingress/haproxy/haproxy_rules.h"
#include "ingress/haproxy/haproxy_writer.h"

namespace ingress {
namespace {

using labels::Step;
using namespace haproxy;

std::string serverOptions(const labels::RoutedService& service) {
  std::string options;
  // Containers are reached over the overlay, so only an external server's certificate is verified.
  if (service.scheme == "https" && service.host.empty()) options += " ssl verify none";
  if (service.scheme == "https" && !service.host.empty())
    options += " ssl verify required ca-file " + std::string(base::systemCaFile()) + " sni " +
               word("str(" + service.host + ")") + " check-sni " + word(service.host);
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

void writeCookie(Writer& out, const labels::StickyCookie& cookie, const std::string& key) {
  if (cookie.name.empty()) return;
  std::string line = "  cookie " + word(cookie.name) + " insert indirect nocache dynamic";
  if (cookie.isHttpOnly) line += " httponly";
  if (cookie.isSecure) line += " secure";
  if (!cookie.sameSite.empty()) line += " attr SameSite=" + cookie.sameSite;
  if (!cookie.domain.empty()) line += " attr " + word("Domain=" + cookie.domain);
  if (!cookie.path.empty()) line += " attr " + word("Path=" + cookie.path);
  if (cookie.maxAge) line += " attr Max-Age=" + std::to_string(cookie.maxAge);
  out.line(line);
  out.line("  dynamic-cookie-key " + word(key));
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
  if (host.contains(':')) host = "[" + host + "]";
  bool isUsual = service.port == (service.scheme == "https" ? 443 : 80);
  return isUsual ? host : host + ":" + std::to_string(service.port);
}

void writeTimeouts(Writer& out, const labels::RoutedService& service) {
  if (service.responseTimeout.count())
    out.line("  timeout server " + std::to_string(service.responseTimeout.count()) + "ms");
  if (service.idleTimeout.count())
    out.line("  timeout tunnel " + std::to_string(service.idleTimeout.count()) + "ms");
}

// Appends the users of a step for basic authentication to `lists`, and returns the list's name.
std::string addUserList(const Step& step, std::string& lists) {
  std::string users;
  for (size_t i = 3; i < step.words.size(); i++) {
    const size_t colon = step.words[i].find(':');
    users += "  user " + word(step.words[i].substr(0, colon)) + " password " +
             word(step.words[i].substr(colon + 1)) + "\n";
  }
  std::string name = "users_" + base::sha256(users);
  lists += "userlist " + name + "\n" + users + "\n";
  return name;
}

void writeHttpOptions(Writer& out, const Route& route, const std::string& cookieKey,
                      RouteBackend& backend) {
  for (const Step& step : route.steps) {
    const bool hasUsers = step.kind == Step::Kind::basicAuth;
    write(out, step, hasUsers ? addUserList(step, backend.kind.userLists) : "", backend.parameters);
  }
  if (!route.service.passesHost) out.line(request + "set-header Host " + format(hostOf(route)));
  writeCookie(out, route.service.cookie, cookieKey);
}

}  // namespace

bool needsBackend(const Route& route) {
  return route.isGuard ? route.problem.empty() : !route.entries.empty();
}

RouteBackend backendOf(const Route& route, const std::string& cookieKey) {
  if (!route.problem.empty()) {
    Route plain;
    plain.router.isTcp = route.router.isTcp;
    return backendOf(plain, cookieKey);
  }
  RouteBackend backend;
  Writer out;
  if (route.isGuard) {
    out.line("  bind " + innerSocket(route.id));
    out.line("  http-after-response set-header x-drover-guard " + format(innerSocket(route.id)));
  } else if (route.router.isTcp) {
    out.line("  mode tcp");
    out.line("  no option abortonclose");
    // Its only steps are lists of allowed addresses.
    for (const Step& step : route.steps)
      out.line("  tcp-request content reject unless " + clientIn(out, step.words));
  } else {
    writeHttpOptions(out, route, cookieKey, backend);
  }
  out.line(route.service.usesLeast ? "  balance leastconn" : "  balance roundrobin");
  writeTimeouts(out, route.service);
  writeCheck(out, route.service.check);
  backend.kind.lines = out.text();
  backend.kind.serverOptions = serverOptions(route.service);
  backend.kind.isGuard = route.isGuard;
  return backend;
}

}  // namespace ingress
