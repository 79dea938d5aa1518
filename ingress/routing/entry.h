#pragma once

// Where requests from outside come in: a port of every node, with a name that labels know. A value;
// pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ingress {

struct Entry {
  enum class Kind { http, tls, tcp, udp };  // "tls": https

  std::string name;
  uint16_t port = 0;
  Kind kind = Kind::http;
  bool hearsProxies = false;  // who is behind them, by the PROXY protocol
  bool takesHttp() const { return kind == Kind::http || kind == Kind::tls; }
  // Whether both would need the same port of the host.
  bool collidesWith(const Entry& other) const {
    return port == other.port && (kind == Kind::udp) == (other.kind == Kind::udp);
  }
  bool operator==(const Entry&) const = default;
};

// One that a label names by its port, as "8080" or "8443/tls"; nothing for any other text.
std::optional<Entry> entryAtPort(std::string_view text);

// "web=80, websecure=443/tls/proxy, db=5432/tcp"; none of an empty text, and nothing for what is no
// list of entries with names and ports of their own.
std::optional<std::vector<Entry>> parseEntries(std::string_view text);

}  // namespace ingress
