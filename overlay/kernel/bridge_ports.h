#pragma once

// Keeps a container from sending with the MAC of another one of its host: which port of a bridge
// is whose follows from the network namespace at the other end. A port of which that is not known
// yet, as in the first moment after a start, is let be; sources.h holds for it, too.

#include <map>
#include <set>
#include <string>

#include "overlay/kernel/rule_table.h"
#include "overlay/kernel/tunnel.h"

namespace overlay {

// By the file that is a container's network namespace, the MACs that it was given.
using MacsBySandbox = std::map<std::string, std::set<Mac>>;
struct BridgePort {
  std::string bridge;
  std::set<Mac> macs;  // that its container was given
  bool operator==(const BridgePort&) const = default;
};
// By device.
using BridgePorts = std::map<std::string, BridgePort>;

// The ports of bridges that lead to these namespaces; one that is gone has none. Blocks; throws
// KernelError.
BridgePorts portsOf(const MacsBySandbox& containers);

// `given`: all MACs that containers of this host have, also those that do not run. Pure.
RuleTable portRules(const BridgePorts& ports, const std::set<Mac>& given);

}  // namespace overlay
