#pragma once

// Finds out whether the servers of routes accept connections from this node, on the path that
// HAProxy uses. The TCP handshake is not completed, so an application sees no connection.

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

namespace ingress {

struct ProbeTarget {
  std::string container;  // a port of the mesh can pass from one container to another
  std::string address;
  uint16_t port = 0;
  // The route's health check. If there is one, the probe sends it over a complete connection.
  std::string request = {};
  uint64_t status = 0;                   // 0: any from 200 to 399
  std::chrono::milliseconds timeout{0};  // for the response
  auto operator<=>(const ProbeTarget&) const = default;
};

enum class ProbeResult { accepted, refused, noResponse, failsCheck };
using ProbeResults = std::map<ProbeTarget, ProbeResult>;

// Blocks, for up to three seconds and the timeout of a check per 512 servers that do not respond. A
// target is missing from the result if this host could not open a socket for it.
using BackendProbe = std::function<ProbeResults(const std::set<ProbeTarget>&)>;
ProbeResults probeServers(const std::set<ProbeTarget>& targets);

}  // namespace ingress
