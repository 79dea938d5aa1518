#include "clients/cli/ui_access.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <vector>

#include "base/http_heads.h"
#include "clients/cli/certificates.h"
#include "docker/target.h"

namespace cli {
namespace {

constexpr std::string_view sessionHeader = "Drover-Session";
// A browser can set no other header on a WebSocket.
constexpr std::string_view subprotocolHeader = "Sec-WebSocket-Protocol";
constexpr std::string_view sessionSubprotocol = "drover.session.";

std::string addUiToken(std::deque<std::string>& tokens) {
  if (tokens.size() == UiAccess::maxTokens) tokens.pop_front();
  return tokens.emplace_back(randomSecret());
}

auto findUiToken(const std::deque<std::string>& tokens, std::string_view given) {
  return std::find_if(tokens.begin(), tokens.end(), [given](const std::string& token) {
    return token.size() == given.size() &&
           ::CRYPTO_memcmp(token.data(), given.data(), token.size()) == 0;
  });
}

std::vector<std::string_view> subprotocolsOf(const base::Head& request) {
  std::vector<std::string_view> names;
  std::string_view list = request.find(subprotocolHeader).value_or("");
  while (!list.empty()) {
    const std::string_view name = list.substr(0, list.find_first_of(", \t"));
    if (!name.empty()) names.push_back(name);
    list.remove_prefix(std::min(list.size(), name.size() + 1));
  }
  return names;
}

std::string_view sessionOf(const base::Head& request) {
  for (const std::string_view name : subprotocolsOf(request)) {
    if (name.starts_with(sessionSubprotocol)) return name.substr(sessionSubprotocol.size());
  }
  return request.find(sessionHeader).value_or("");
}

// Returns the path that droverd will route, or an empty string if it would redirect.
std::string routedPathOf(const base::Head& request) {
  using Kind = docker::CanonicalTarget::Kind;
  const docker::CanonicalTarget canonical =
      docker::canonicalTarget(request.method(), request.target());
  if (canonical.kind == Kind::moved) return {};
  const std::string_view target = canonical.kind == Kind::same ? request.target() : canonical.text;
  return std::string(target.substr(0, target.find('?')));
}

bool isPlainGet(const base::Head& request) {
  return request.method() == "GET" && !request.find("Upgrade") && !request.find("Content-Length") &&
         !request.find("Transfer-Encoding");
}

}  // namespace

std::string UiAccess::createSecret() {
  const std::lock_guard lock(mutex_);
  return addUiToken(secrets_);
}

std::optional<std::string> UiAccess::createSession(std::string_view secret) {
  const std::lock_guard lock(mutex_);
  const auto found = findUiToken(secrets_, secret);
  if (found == secrets_.end()) return std::nullopt;
  secrets_.erase(found);
  return addUiToken(sessions_);
}

// The check of Host defeats DNS rebinding. Browsers send no Origin with a GET of the same origin.
bool UiAccess::isFromOwnOrigin(const base::Head& request) const {
  const std::string port = port_ == 80 ? "" : ":" + std::to_string(port_);
  const std::string host(request.find("Host").value_or(""));
  const std::string origin = "http://" + host;
  return request.count("Host") == 1 && (host == "127.0.0.1" + port || host == "localhost" + port) &&
         request.count("Origin") <= 1 && request.find("Origin").value_or(origin) == origin;
}

UiAccess::Verdict UiAccess::check(const base::Head& request) const {
  if (!isFromOwnOrigin(request)) return Verdict::forbidden;
  const std::string path = routedPathOf(request);
  if (request.method() == "POST" && path == "/drover/ui/session") return Verdict::createSession;
  if (isPlainGet(request)) {
    if (path == "/") return Verdict::redirect;
    if (path == "/drover/ui" || path.starts_with("/drover/ui/")) return Verdict::relay;
  }
  const std::lock_guard lock(mutex_);
  const bool hasSession = findUiToken(sessions_, sessionOf(request)) != sessions_.end();
  return hasSession ? Verdict::relay : Verdict::unauthorized;
}

std::string relayedHead(base::Head request) {
  std::string subprotocols;
  for (const std::string_view name : subprotocolsOf(request)) {
    if (name.starts_with(sessionSubprotocol)) continue;
    subprotocols.append(subprotocols.empty() ? "Sec-WebSocket-Protocol: " : ", ").append(name);
  }
  if (!subprotocols.empty()) subprotocols += "\r\n";
  request.drop(subprotocolHeader);
  request.drop(sessionHeader);
  // Without Expect there is no interim response to relay.
  for (const std::string_view name : {"Origin", "Cookie", "Expect"}) request.drop(name);
  std::string head;
  base::appendRequestHead(head, request, subprotocols);
  return head;
}

}  // namespace cli
