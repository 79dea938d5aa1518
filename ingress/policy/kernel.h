#pragma once

// What network policy does in this host's kernel. The calls block, and throw std::runtime_error.

#include <functional>

#include "ingress/policy/rule.h"
#include "ingress/ports/host_ports.h"
#include "overlay/kernel/nftables.h"

namespace policy {

// An element of one of the sets in which the kernel counts packets.
struct Counted {
  enum class Kind { seen, denied, refused, seenLost, deniedLost };
  Kind kind = Kind::seen;
  overlay::Address source = {}, destination = {};  // of `seen` and `denied`
  Port port = {};                                  // also of `refused`, where it is a published one
  bool operator<(const Counted& other) const {
    return std::tie(kind, source, destination, port) <
           std::tie(other.kind, other.source, other.destination, other.port);
  }
};
using Counters = std::map<Counted, uint64_t>;

// Tests have another one.
struct Kernel {
  std::function<std::set<std::string>()> presentTables;
  std::function<void(const std::vector<overlay::RuleTable>&, overlay::RuleTables& done)> putTables;
  // Runs a file for `nft -f`.
  std::function<void(const std::string& path)> load;
  // Has the bridges that exist among these pass their frames to the firewall. `done` has the
  // indexes of those that do.
  std::function<void(const std::set<std::string>& bridges, std::set<unsigned>& done)> filterBridges;
  std::function<void(const std::set<overlay::Address>&, const std::set<uint16_t>&)> dropFlows;
  std::function<ingress::HostPorts()> listeners;
  std::function<Counters()> counters;
};
Kernel hostKernel();

}  // namespace policy
