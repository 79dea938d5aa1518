#include "ingress/policy/rule.h"

#include <algorithm>

#include "base/digest.h"

namespace policy {
namespace {

constexpr size_t digestDigits = 16;

// Returns the full names of an entry that names containers.
std::vector<std::string> namesOf(const labels::PolicyEntry& entry, const Owner& owner) {
  using Peer = labels::PolicyEntry::Peer;
  if (entry.peer == Peer::container) return {"container=" + entry.name.value_or("")};
  if (entry.peer == Peer::label) {
    const auto own = owner.labels.find(entry.key);
    if (!entry.name && own == owner.labels.end()) return {};
    const std::string& value = entry.name ? *entry.name : own->second;
    std::vector<std::string> names{"label." + entry.key + "=" + value};
    if (owner.isPreview) names.push_back(owner.nameOfLabel(entry.key, value));
    return names;
  }
  if (!entry.name) {
    const bool isProject = entry.peer == Peer::project && !owner.project.empty();
    return {isProject ? "project=" + owner.project : owner.subject};
  }
  const std::string& name = *entry.name;
  if (entry.peer == Peer::project) return {"project=" + name};
  // A service outside of any stack is its own project. A service's name can have dots.
  std::vector<std::string> names{"service=" + name + "." +
                                 (owner.project.empty() ? name : owner.project)};
  if (name.contains('.')) names.push_back("service=" + name);
  return names;
}

Rule withId(Rule rule) {
  std::string text;
  for (const Allowance& each : rule.allowances) {
    text.append(std::to_string(static_cast<int>(each.kind))).append(" ");
    text.append(std::to_string(each.selector)).append(" ").append(each.subnet.text());
    for (const labels::PolicyPorts& ports : each.ports) text.append(" ").append(ports.text());
    text += ',';
  }
  rule.id = base::sha256(text).substr(0, digestDigits);
  return rule;
}

}  // namespace

Selector selectorOf(const std::string& name) {
  constexpr int hexadecimal = 16;
  return std::stoull(base::sha256(name).substr(0, digestDigits), nullptr, hexadecimal);
}

std::string Owner::nameOfLabel(const std::string& key, const std::string& value) const {
  return (isPreview ? "preview=" + project + " " : "") + "label." + key + "=" + value;
}

std::string Port::text() const {
  return protocol.empty() ? "" : labels::PolicyPorts{protocol, number, number}.text();
}

bool Allowance::covers(const Port& port) const {
  return ports.empty() || std::ranges::any_of(ports, [&port](const labels::PolicyPorts& each) {
           return each.protocol == port.protocol && each.first <= port.number &&
                  port.number <= each.last;
         });
}

bool Rule::isEnforced() const {
  return !isAudited && std::ranges::none_of(allowances, [](const Allowance& each) {
    return each.kind == Allowance::Kind::all && each.ports.empty();
  });
}

Rule ruleOf(const labels::PolicyEntries& entries, const Owner& owner) {
  using Peer = labels::PolicyEntry::Peer;
  Rule rule;
  for (const labels::PolicyEntry& entry : entries) {
    const auto add = [&](Allowance::Kind kind, Selector selector, overlay::Subnet subnet) {
      rule.allowances.push_back({kind, entry.text, selector, subnet, entry.ports});
    };
    if (entry.peer == Peer::all) {
      add(Allowance::Kind::all, 0, {});
    } else if (entry.peer == Peer::internet) {
      add(Allowance::Kind::internet, 0, {});
    } else if (entry.peer != Peer::subnet) {
      for (const std::string& each : namesOf(entry, owner))
        add(Allowance::Kind::selector, selectorOf(each), {});
    } else if (const auto subnet = overlay::Subnet::parse(entry.name.value_or(""))) {
      add(Allowance::Kind::subnet, 0, *subnet);
    }
  }
  return withId(std::move(rule));
}

Rule ruleAt(const Rule& rule, const Port& port) {
  Rule narrowed = rule;
  std::erase_if(narrowed.allowances, [&port](const Allowance& each) { return !each.covers(port); });
  for (Allowance& each : narrowed.allowances) each.ports.clear();
  return withId(std::move(narrowed));
}

SharedRule defaultAllowList(const std::vector<std::string>& subnets) {
  if (subnets.empty()) return nullptr;
  labels::PolicyEntries entries;
  std::string value;
  for (const std::string& each : subnets) {
    entries.push_back({labels::PolicyEntry::Peer::subnet, each, each});
    value.append(value.empty() ? "" : ", ").append(each);
  }
  Rule rule = ruleOf(entries, {"", "", labels::Labels()});
  rule.source = "setting publish_allow";
  rule.value = std::move(value);
  return std::make_shared<const Rule>(std::move(rule));
}

}  // namespace policy
