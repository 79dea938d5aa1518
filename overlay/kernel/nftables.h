#pragma once

// The tables of nftables in this host's kernel. The calls block: for base::offload.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "overlay/kernel/rule_table.h"

namespace overlay {

// All that there are, ours and others', each with its family: "inet drover". Asked by netlink,
// since nft reads every rule on the host to tell. Throws KernelError.
std::set<std::string> presentTables();

// By name, as we put them there.
using RuleTables = std::map<std::string, RuleTable>;

// Puts `wanted` there, all or none of them; `done` is what stands there already, and becomes what
// does then. Throws what nft says if it refuses.
void putTables(const std::vector<RuleTable>& wanted, RuleTables& done);

}  // namespace overlay
