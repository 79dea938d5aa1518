#pragma once

// One of our tables of nftables as a value: its rules, and apart from them the elements of its
// sets. With every network and container there are other elements, and the same rules: to change
// those alone takes the kernel a fifth of the time of a whole table. Pure.

#include <map>
#include <set>
#include <string>

namespace overlay {

struct RuleTable {
  std::string name;   // with its family: "inet drover"
  std::string rules;  // its chains and sets; without any there is no table
  std::map<std::string, std::set<std::string>> elements;  // by set
  bool operator==(const RuleTable&) const = default;
};

// A named set of `type`, for the rules of a table.
std::string declared(const std::string& set, const std::string& type);

// Both are for `nft -f`. The whole table, in the place of the one that there is.
std::string replacementBy(const RuleTable& table);
// Makes `table` of the one that stands there as `before`; empty if they are the same.
std::string changesTo(const RuleTable& table, const RuleTable& before);

}  // namespace overlay
