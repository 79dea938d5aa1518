#include "overlay/kernel/rule_table.h"

#include <algorithm>
#include <iterator>
#include <sstream>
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

// Returns the names of the table's objects of one kind: "chain", "set" or "map".
std::set<std::string> namesIn(const RuleTable& table, const std::string& kind) {
  std::set<std::string> names;
  std::istringstream lines(table.rules);
  const size_t start = kind.size() + 1;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(kind + " ")) names.insert(line.substr(start, line.find(" {") - start));
  }
  return names;
}

std::string definitionOf(const RuleTable& table) {
  return "table " + table.name + " {\n" + table.rules + "}\n";
}

std::string allElementsOf(const RuleTable& table) {
  std::string text;
  for (const auto& [set, elements] : table.elements) text += change("add", table, set, elements);
  return text;
}

}  // namespace

std::string declared(const std::string& set, const std::string& type) {
  return "set " + set + " {\ntype " + type + "\n}\n";
}

std::string replacementBy(const RuleTable& table) {
  // Added first, so that it is there to be deleted.
  std::string text = "add table " + table.name + "\ndelete table " + table.name + "\n";
  return table.rules.empty() ? text : text + definitionOf(table) + allElementsOf(table);
}

std::string rewriteOf(const RuleTable& table, const std::set<std::string>& presentChains) {
  if (table.rules.empty() || presentChains.empty()) return replacementBy(table);
  std::string text = "flush table " + table.name + "\n" + definitionOf(table);
  const std::set<std::string> chains = namesIn(table, "chain");
  for (const std::string& each : presentChains) {
    if (!chains.contains(each)) text += "delete chain " + table.name + " " + each + "\n";
  }
  for (const std::string kind : {"set", "map"}) {
    for (const std::string& each : namesIn(table, kind))
      text += "flush " + kind + " " + table.name + " " + each + "\n";
  }
  return text + allElementsOf(table);
}

std::string elementChanges(const RuleTable& table, const RuleTable& before) {
  std::string text;
  for (const auto& [set, elements] : before.elements)
    text += change("delete", table, set, lackedBy(table, before, set));
  for (const auto& [set, elements] : table.elements)
    text += change("add", table, set, lackedBy(before, table, set));
  return text;
}

}  // namespace overlay
