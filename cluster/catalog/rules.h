#pragma once

// What one environment allows its non-admin users beyond the allow-list, and what it reserves.
// Pure.

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace allowlist {

struct Rules {
  std::string environment = "default";  // its name, for messages
  std::vector<std::string> exceptions;  // as in --allow: "build", "bind=/srv:ro"
  std::set<uint16_t> reservedPorts;     // that droverd listens on; port 22 is always reserved
  std::vector<std::string> networkPools;
  std::vector<std::string> nodeAddresses;
};

}  // namespace allowlist
