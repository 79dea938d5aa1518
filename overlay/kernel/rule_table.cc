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

// Returns the names of the objects of one kind: "chain", "set" or "map".
std::set<std::string> namesIn(const std::string& definitions, const std::string& kind) {
  std::set<std::string> names;
  std::istringstream lines(definitions);
  const size_t start = kind.size() + 1;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(kind + " ")) names.insert(line.substr(start, line.find(" {") - start));
  }
  return names;
}

// Returns the definitions of the parts that `before` lacks, the sets first.
std::string partsBeyond(const RuleTable& table, const RuleTable& before) {
  std::string text;
  for (auto each = table.parts.rbegin(); each != table.parts.rend(); ++each) {
    if (!before.parts.contains(each->first))
      text.append(each->first).append(" {\n").append(each->second).append("}\n");
  }
  return text;
}

std::string definitionOf(const RuleTable& table) {
  return "table " + table.name + " {\n" + table.dynamicSets + table.rules + partsBeyond(table, {}) +
         "}\n";
}

// `part`: "chain NAME" or "set NAME".
std::string commandFor(const char* verb, const RuleTable& table, std::string part) {
  return verb + (" " + part.insert(part.find(' '), " " + table.name)) + "\n";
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

std::string rewriteOf(const RuleTable& table, const std::set<std::string>& presentChains,
                      const std::set<std::string>& presentSets) {
  if (table.rules.empty() || presentChains.empty()) return replacementBy(table);
  const std::string definition = definitionOf(table);
  std::string text = "flush table " + table.name + "\n" + definition;
  // A chain can be deleted only once no map leads to it.
  std::set<std::string> sets = namesIn(table.dynamicSets, "set");
  for (const std::string kind : {"set", "map"}) {
    for (const std::string& each : namesIn(definition, kind)) {
      if (sets.insert(each).second) text += commandFor("flush", table, kind + (" " + each));
    }
  }
  for (const std::string& each : presentSets) {
    const bool isAnonymous = each.starts_with("__");
    if (!sets.contains(each) && !isAnonymous) text += commandFor("delete", table, "set " + each);
  }
  const std::set<std::string> chains = namesIn(definition, "chain");
  for (const std::string& each : presentChains) {
    if (!chains.contains(each)) text += commandFor("delete", table, "chain " + each);
  }
  return text + allElementsOf(table);
}

std::string elementChanges(const RuleTable& table, const RuleTable& before) {
  std::string text = partsBeyond(table, before), deletions;
  if (!text.empty()) text = "table " + table.name + " {\n" + text + "}\n";
  for (const auto& [set, elements] : before.elements)
    text += change("delete", table, set, lackedBy(table, before, set));
  for (const auto& [set, elements] : table.elements)
    text += change("add", table, set, lackedBy(before, table, set));
  for (const auto& [part, content] : before.parts) {
    if (table.parts.contains(part)) continue;
    if (part.starts_with("chain ")) text += commandFor("flush", table, part);
    deletions += commandFor("delete", table, part);
  }
  return text + deletions;
}

}  // namespace overlay
