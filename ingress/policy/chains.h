#pragma once

// The chains and sets of the policy's tables that are the same for all containers.
// docs/design/network_policy.md follows a packet through them. Pure.

#include <cstddef>
#include <string>

#include "overlay/kernel/rule_table.h"

namespace policy {

inline constexpr const char* tableName = "drover_policy";
// The capacity of each set in which the kernel counts connections.
inline constexpr size_t kernelFlows = 16'384;

// `defaultChain` checks the clients of ports that the table does not know; it may be empty.
overlay::RuleTable fixedChains(const std::string& defaultChain);
// Drops frames with the VLAN ID 0, which containers accept and a bridge hides from the firewall.
overlay::RuleTable taggedFrameRules(bool isWanted);

}  // namespace policy
