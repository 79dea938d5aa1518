#pragma once

// One of our tables of nftables as a value: its rules, and apart from them the elements of its
// sets. With every network and container there are other elements, and the same rules: to change
// those alone takes the kernel a fifth of the time of a whole table. Pure.
//
// Rules must not contain anonymous maps ("map { ... }"). The kernel empties such a map as soon as
// its rule is replaced, while packets may still be passing that rule. Use a named map, or one rule
// for each element.

#include <map>
#include <set>
#include <string>

namespace overlay {

struct RuleTable {
  std::string name;   // with its family: "inet drover"
  std::string rules;  // its chains and sets; without any there is no table
  std::map<std::string, std::set<std::string>> elements;  // by set
  // Further chains and sets, by "chain NAME" or "set NAME". Each is named after its content, so
  // that it is only ever added or deleted.
  std::map<std::string, std::string> parts = {};
  std::string dynamicSets = {};  // the declarations of the sets that packets fill
  bool operator==(const RuleTable&) const = default;
};

// A named set of `type`, for the rules of a table.
std::string declared(const std::string& set, const std::string& type);

// These return input for `nft -f`.

// Deletes the table and creates it. A packet that passes meanwhile may miss the rules of both.
std::string replacementBy(const RuleTable& table);
// Replaces all rules and elements, but keeps the chains that `table` still has, so that each packet
// meets either the old rules or the new ones. The kernel has `presentChains` and `presentSets`.
std::string rewriteOf(const RuleTable& table, const std::set<std::string>& presentChains,
                      const std::set<std::string>& presentSets = {});
// Adds and deletes the elements and parts that differ from `before`; empty if there are none.
std::string elementChanges(const RuleTable& table, const RuleTable& before);

}  // namespace overlay
