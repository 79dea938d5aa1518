#include "overlay/kernel/rule_table.h"

#include <algorithm>
#include <iterator>
#include <vector>

namespace overlay {
namespace {

// `how`: "add" or "delete".
template <class Elements>
std::string change(const char* how, const RuleTable& table, const std::string& set,
                   const Elements& elements) {
  std::string list;
  for (const std::string& each : elements) list.append(list.empty() ? "" : ", ").append(each);
  if (list.empty()) return list;
  return std::string(how) + " element " + table.name + " " + set + " { " + list + " }\n";
}

// Of `set`, those that `table` has and `other` has not.
std::vector<std::string> lackedBy(const RuleTable& other, const RuleTable& table,
                                  const std::string& set) {
  const std::set<std::string>& all = table.elements.at(set);
  auto found = other.elements.find(set);
  if (found == other.elements.end()) return {all.begin(), all.end()};
  std::vector<std::string> lacked;
  std::set_difference(all.begin(), all.end(), found->second.begin(), found->second.end(),
                      std::back_inserter(lacked));
  return lacked;
}

}  // namespace

std::string declared(const std::string& set, const std::string& type) {
  return "set " + set + " {\ntype " + type + "\n}\n";
}

std::string replacementBy(const RuleTable& table) {
  // Added first, so that it is there to be deleted.
  std::string text = "add table " + table.name + "\ndelete table " + table.name + "\n";
  if (table.rules.empty()) return text;
  text.append("table ").append(table.name).append(" {\n").append(table.rules).append("}\n");
  for (const auto& [set, elements] : table.elements) text += change("add", table, set, elements);
  return text;
}

std::string changesTo(const RuleTable& table, const RuleTable& before) {
  if (table.rules != before.rules) return replacementBy(table);
  std::string text;
  for (const auto& [set, elements] : before.elements)
    text += change("delete", table, set, lackedBy(table, before, set));
  for (const auto& [set, elements] : table.elements)
    text += change("add", table, set, lackedBy(before, table, set));
  return text;
}

}  // namespace overlay
