#include "access/audit/settings.h"

#include <sys/un.h>

#include <algorithm>

#include "base/size.h"

namespace audit {

std::optional<SyslogServer> SyslogServer::parse(std::string_view text) {
  constexpr std::string_view unixScheme = "unix://", tlsScheme = "tls://";
  constexpr uint16_t defaultPort = 6514;  // RFC 5425, section 4.1
  if (text.empty()) return SyslogServer();
  if (std::ranges::any_of(text, [](unsigned char c) { return c <= ' ' || c == 0x7f; }))
    return std::nullopt;
  if (!text.starts_with(tlsScheme)) {
    if (text.starts_with(unixScheme)) text.remove_prefix(unixScheme.size());
    if (!text.starts_with('/') || text.size() >= sizeof sockaddr_un().sun_path) return std::nullopt;
    return SyslogServer{.path = std::string(text)};
  }

  text.remove_prefix(tlsScheme.size());
  std::optional<uint64_t> port = defaultPort;
  if (const size_t colon = text.rfind(':'); colon != text.npos && !text.ends_with(']')) {
    port = base::parseCount(text.substr(colon + 1));
    text = text.substr(0, colon);
  }
  const bool hasBrackets = text.starts_with('[') && text.ends_with(']');
  if (hasBrackets) text = text.substr(1, text.size() - 2);
  if (text.empty() || text.find_first_of(hasBrackets ? "/@[]" : "/@[]:") != text.npos || !port ||
      *port == 0 || *port > UINT16_MAX)
    return std::nullopt;
  return SyslogServer{.host = std::string(text), .port = static_cast<uint16_t>(*port)};
}

std::string SyslogServer::text() const {
  if (host.empty()) return path.empty() ? "" : "unix://" + path;
  return "tls://" + (!host.contains(':') ? host : "[" + host + "]") + ":" + std::to_string(port);
}

}  // namespace audit
