#include "overlay/kernel/iptables_exceptions.h"

#include <algorithm>
#include <iomanip>
#include <sstream>

#include "overlay/kernel/firewall.h"
#include "overlay/model/service_address.h"

namespace overlay {
namespace {

using Traffic = FirewallException::Traffic;
using Verdict = FilterRule::Verdict;

std::string builtinOf(Hook hook) {
  constexpr std::array names{"INPUT", "FORWARD", "OUTPUT"};
  return names.at(static_cast<size_t>(hook));
}

bool matchesNewConnections(const std::string& rule) {
  std::istringstream words(rule);
  std::string load, module, option, states, next;
  words >> load >> module >> option >> states >> next;
  return (option == "--ctstate" || option == "--state") && states.contains("NEW") && next == "-j";
}

FilterRule parseRule(const std::string& text) {
  FilterRule rule{.text = text};
  std::istringstream words(text);
  for (std::string word; rule.target.empty() && words >> std::quoted(word);) {
    if (word == "-j" || word == "-g") {
      words >> rule.target;
    } else if (word == "--comment") {
      words >> std::quoted(word);
    } else if (word != "-m" && word != "comment") {
      rule.isUnconditional = false;
    }
  }
  const std::map<std::string, Verdict> verdicts{
      {"", Verdict::none},         {"LOG", Verdict::none},  {"NFLOG", Verdict::none},
      {"ACCEPT", Verdict::accept}, {"DROP", Verdict::deny}, {"REJECT", Verdict::deny},
      {"RETURN", Verdict::leave}};
  const auto known = verdicts.find(rule.target);
  rule.verdict = known == verdicts.end() ? Verdict::jump : known->second;
  if (rule.verdict == Verdict::deny && matchesNewConnections(text)) rule.isUnconditional = true;
  return rule;
}

// Returns the rules exactly as iptables lists them.
std::vector<std::string> rulesFor(const std::vector<FirewallException>& exceptions, int bits) {
  std::vector<std::string> rules;
  for (const FirewallException& each : exceptions) {
    if (each.traffic == (bits == 32 ? Traffic::icmpV6 : Traffic::service)) continue;
    std::ostringstream rule;
    if (each.traffic == Traffic::service) rule << "-d " << serviceAddress.text() << "/32 ";
    std::string device = each.device;
    if (device.ends_with('*')) device.back() = '+';
    if (each.traffic == Traffic::tasks) rule << "-m connmark --mark " << taskMark;
    if (!device.empty()) rule << (each.isIncoming ? "-i " : "-o ") << device;
    if (each.traffic == Traffic::service)
      rule << " -p " << each.protocol << " -m " << each.protocol << " --dport " << each.port;
    if (each.traffic == Traffic::icmpV6) rule << " -p ipv6-icmp";
    if (each.traffic == Traffic::replies) rule << " -m conntrack --ctstate RELATED,ESTABLISHED";
    if (each.traffic == Traffic::published) rule << " -m conntrack --ctstate DNAT";
    rules.push_back(rule.str() + " -j ACCEPT");
  }
  return rules;
}

// Other programs can edit the chain meanwhile, so a jump is deleted by its text, not by its number.
std::string jumpChanges(const FilterChain& base, const std::string& name, const std::string& own,
                        std::optional<size_t> place) {
  auto isJump = [&own](const FilterRule& rule) { return rule.text == "-j " + own; };
  const auto jumps = std::ranges::count_if(base.rules, isJump);
  if (place && *place < base.rules.size() && isJump(base.rules[*place])) return {};
  std::ostringstream lines;
  for (auto i = jumps; i > 0; i--) lines << "-D " << name << " -j " << own << "\n";
  if (!place) return lines.str();
  const auto before = static_cast<std::ptrdiff_t>(*place);
  const auto removed = std::count_if(base.rules.begin(), base.rules.begin() + before, isJump);
  lines << "-I " << name << " " << before - removed + 1 << " -j " << own << "\n";
  return lines.str();
}

// ingress/ admits the mesh in DOCKER-USER, but an administrator's rule may return from that chain
// earlier, and a reload may empty it. Engine 28 drops a task's packets in DOCKER-FORWARD.
size_t placeAfterUserChain(const FilterChain& forward, const std::string& own) {
  auto find = [&forward](const std::string& chain, size_t from) {
    while (from < forward.rules.size() && !jumpsTo(forward.rules[from], chain)) from++;
    return from;
  };
  const size_t after = find("DOCKER-USER", 0) + 1, present = find(own, after);
  return present < find("DOCKER-FORWARD", after) ? present : after;
}

}  // namespace

FilterTable parseIptables(std::string_view listed) {
  FilterTable table;
  std::istringstream lines{std::string(listed)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string command, name, rest;
    std::getline(words >> command >> name >> std::ws, rest);
    if (command == "-N") table.try_emplace(name);
    if (command == "-A") table[name].rules.push_back(parseRule(rest));
    for (Hook each : allHooks) {
      if (command != "-P" || name != builtinOf(each)) continue;
      table[name].hook = each;
      table[name].dropsByPolicy = rest == "DROP";
    }
  }
  return table;
}

bool hasEngineRules(const FilterTable& table) {
  const auto forward = table.find("FORWARD");
  return forward != table.end() &&
         std::ranges::any_of(forward->second.rules,
                             [](const FilterRule& each) { return jumpsTo(each, "DOCKER-USER"); });
}

std::string iptablesChanges(const FilterTable& table, int bits,
                            const std::optional<std::set<std::string>>& named) {
  std::ostringstream chains, rules;
  for (Hook hook : allHooks) {
    const std::string name = builtinOf(hook), own = "DROVER-" + name;
    if (!table.contains(name)) continue;
    // The engine admits its bridges itself.
    const bool isBesideEngine = hook == Hook::forward && hasEngineRules(table);
    std::optional<size_t> place;
    if (named)
      place =
          isBesideEngine ? placeAfterUserChain(table.at(name), own) : placeOfJump(table, name, own);
    const auto present = table.find(own);
    rules << jumpChanges(table.at(name), name, own, place);
    if (!place || !named) {
      if (present != table.end()) rules << "-F " << own << "\n-X " << own << "\n";
      continue;
    }
    const std::vector<std::string> wanted =
        rulesFor(isBesideEngine ? meshExceptions() : exceptionsFor(hook, *named), bits);
    if (present != table.end() &&
        std::ranges::equal(present->second.rules, wanted, {}, &FilterRule::text))
      continue;
    chains << ":" << own << " - [0:0]\n";  // creates or empties it
    for (const std::string& each : wanted) rules << "-A " << own << " " << each << "\n";
  }
  return rules.view().empty() ? "" : "*filter\n" + chains.str() + rules.str() + "COMMIT\n";
}

}  // namespace overlay
