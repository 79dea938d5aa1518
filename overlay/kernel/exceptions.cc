#include "overlay/kernel/exceptions.h"

#include <net/if.h>

#include <algorithm>
#include <cctype>

#include "overlay/kernel/client_tunnel.h"
#include "overlay/kernel/mesh.h"
#include "overlay/model/engine_part.h"
#include "overlay/model/service_address.h"

namespace overlay {
namespace {

using Traffic = FirewallException::Traffic;
using Verdict = FilterRule::Verdict;

// The kernel allows no more nested jumps.
constexpr int maxDepth = 16;

// Returns what happens to a packet that matches no condition. Each chain is examined once.
class Defaults {
 public:
  explicit Defaults(const FilterTable& table) : table_(table) {}

  Verdict of(const FilterRule& rule, int depth = 0) {
    if (!rule.isUnconditional) return Verdict::none;
    if (rule.verdict != Verdict::jump) return rule.verdict;
    const auto chain = table_.find(rule.target);
    if (chain == table_.end() || depth == maxDepth) return Verdict::none;
    const auto [known, isNew] = known_.try_emplace(rule.target, Verdict::none);
    if (!isNew) return known->second;
    for (const FilterRule& each : chain->second.rules) {
      const Verdict verdict = of(each, depth + 1);
      if (verdict == Verdict::leave) break;
      if (verdict != Verdict::none) return known->second = verdict;
    }
    return Verdict::none;
  }

 private:
  const FilterTable& table_;
  std::map<std::string, Verdict> known_;
};

// Firewalls log what they are about to deny, so the exceptions come before such a rule.
bool decidesNothing(const FilterTable& table, const FilterRule& rule) {
  auto onlyLogs = [](const FilterRule& each) { return each.verdict == Verdict::none; };
  const auto chain = rule.verdict == Verdict::jump ? table.find(rule.target) : table.end();
  return chain == table.end() ? onlyLogs(rule) : std::ranges::all_of(chain->second.rules, onlyLogs);
}

std::vector<FirewallException> inputExceptions(const std::set<std::string>& bridges) {
  std::vector<FirewallException> all;
  for (const std::string& each : bridges) {
    all.push_back({true, each, Traffic::replies});
    all.push_back({true, each, Traffic::icmpV6});
  }
  // Containers on the engine's own bridges use these services too.
  std::set<std::string> served = bridges;
  served.insert({"docker0", "br-*"});
  for (const std::string& each : served) {
    all.push_back({true, each, Traffic::service, "udp", nameServerPort.served});
    all.push_back({true, each, Traffic::service, "tcp", nameServerPort.served});
    all.push_back({true, each, Traffic::service, "tcp", metadataPort.served});
  }
  return all;
}

}  // namespace

std::string nameOf(Hook hook) {
  constexpr std::array names{"input", "forward", "output"};
  return names.at(static_cast<size_t>(hook));
}

std::set<std::string> namedBridges(std::set<std::string> bridges) {
  std::erase_if(bridges, [](const std::string& name) {
    auto isPlain = [](unsigned char each) {
      return std::isalnum(each) != 0 || each == '-' || each == '_' || each == '.';
    };
    return name.empty() || name.starts_with('-') || name.size() >= IFNAMSIZ || isBridgeName(name) ||
           !std::ranges::all_of(name, isPlain);
  });
  return bridges;
}

std::vector<FirewallException> meshExceptions() {
  std::vector<FirewallException> all{{true, "", Traffic::tasks}};
  for (const char* each : {meshDevice, clientDevice}) {
    all.push_back({true, each});
    all.push_back({false, each});
  }
  return all;
}

std::vector<FirewallException> exceptionsFor(Hook hook, const std::set<std::string>& named,
                                             bool admitsClients) {
  std::set<std::string> bridges = named;
  bridges.insert("drv-b*");
  if (hook == Hook::input) {
    std::vector<FirewallException> all{{true, meshDevice}, {true, clientDevice}};
    std::ranges::move(inputExceptions(bridges), std::back_inserter(all));
    return all;
  }
  std::vector<FirewallException> all;
  if (hook == Hook::forward && admitsClients) {
    all = meshExceptions();
    for (const std::string& each : bridges) all.push_back({false, each, Traffic::published});
  } else {
    bridges.insert({meshDevice, clientDevice});
  }
  for (const std::string& each : bridges) {
    all.push_back({hook == Hook::forward, each});
    if (hook == Hook::forward) all.push_back({false, each, Traffic::replies});
  }
  return all;
}

bool jumpsTo(const FilterRule& rule, const std::string& chain) {
  return rule.verdict == Verdict::jump && rule.isUnconditional && rule.target == chain;
}

std::optional<size_t> placeOfJump(const FilterTable& table, const std::string& chain,
                                  const std::string& ownChain) {
  const FilterChain& base = table.at(chain);
  Defaults defaults(table);
  std::optional<size_t> own;
  size_t end = 0, afterDecisions = 0;
  Verdict verdict = Verdict::none;
  for (; end < base.rules.size(); end++) {
    const FilterRule& rule = base.rules[end];
    if (jumpsTo(rule, ownChain)) {
      if (!own || *own < afterDecisions) own = end;
      continue;
    }
    verdict = defaults.of(rule);
    if (verdict != Verdict::none) break;
    if (base.hook == Hook::forward && !decidesNothing(table, rule)) afterDecisions = end + 1;
  }
  if (verdict == Verdict::accept || (verdict != Verdict::deny && !base.dropsByPolicy))
    return std::nullopt;
  return own && *own >= afterDecisions ? *own : afterDecisions;
}

}  // namespace overlay
