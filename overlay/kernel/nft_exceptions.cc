#include "overlay/kernel/nft_exceptions.h"

#include <algorithm>
#include <cctype>
#include <functional>
#include <sstream>
#include <stdexcept>

#include "base/hash.h"
#include "base/json.h"
#include "overlay/kernel/firewall.h"
#include "overlay/model/service_address.h"

namespace overlay {
namespace {

using Traffic = FirewallException::Traffic;
using Verdict = FilterRule::Verdict;

std::optional<Hook> hookOf(const rapidjson::Value& chain) {
  for (Hook each : allHooks) {
    if (base::text(chain, "type") == "filter" && base::text(chain, "hook") == nameOf(each))
      return each;
  }
  return std::nullopt;
}

bool includesWord(const rapidjson::Value& value, std::string_view word) {
  const auto isWord = [word](const rapidjson::Value& each) {
    return each.IsString() && base::asText(each) == word;
  };
  return isWord(value) || std::ranges::any_of(base::elements(value), isWord) ||
         std::ranges::any_of(base::elements(value, "set"), isWord);
}

bool isContainerDevice(std::string_view name) {
  return name.starts_with("drv") || name.starts_with("br-") || name.starts_with("docker");
}

// Whether the expression, or a part of a concatenation, reads an address or a port before NAT.
bool readsOriginal(const rapidjson::Value& expression) {
  const auto isOriginal = [](const rapidjson::Value& each) {
    return base::text(base::child(each, "ct"), "dir") == "original";
  };
  return isOriginal(expression) ||
         std::ranges::any_of(base::elements(expression, "concat"), isOriginal);
}

// A named map, whose elements the rule does not show, may have any verdict.
FilterRule::Verdict verdictOfMap(const rapidjson::Value& map) {
  const rapidjson::Value& data = base::child(map, "data");
  if (!data.IsObject()) return Verdict::jump;
  Verdict found = Verdict::deny;
  for (const rapidjson::Value& pair : base::elements(data, "set")) {
    for (const rapidjson::Value& each : base::elements(pair)) {
      if (base::member(each, "jump") || base::member(each, "goto")) return Verdict::jump;
      if (base::member(each, "accept")) found = Verdict::accept;
    }
  }
  return found;
}

// A rule that names one destination, or another device, forwards a port to some other machine. Any
// other rule for translated connections may be meant to limit them, by source, device or port.
bool selectsClients(const rapidjson::Value& rule) {
  bool isTranslated = false;
  for (const rapidjson::Value& statement : base::elements(rule, "expr")) {
    const rapidjson::Value& match = base::child(statement, "match");
    const rapidjson::Value &left = base::child(match, "left"), &right = base::child(match, "right");
    const bool isOutput = base::text(base::child(left, "meta"), "key").starts_with("oif");
    // "@name" is a set.
    const bool namesOne = base::text(match, "op") == "==" && right.IsString() &&
                          !base::asText(right).starts_with('@');
    if (namesOne && (base::text(base::child(left, "payload"), "field") == "daddr" ||
                     (isOutput && !isContainerDevice(base::asText(right)))))
      return false;
    const rapidjson::Value& key = base::child(base::child(statement, "vmap"), "key");
    isTranslated = isTranslated || readsOriginal(left) || readsOriginal(key) ||
                   base::text(base::child(key, "ct"), "key") == "status" ||
                   (includesWord(right, "dnat") && base::text(match, "op") != "!=");
  }
  return isTranslated;
}

FilterRule parseRule(const rapidjson::Value& json) {
  FilterRule rule{.text = std::string(base::text(json, "comment")),
                  .handle = base::number(json, "handle")};
  const std::map<std::string_view, Verdict> verdicts{
      {"accept", Verdict::accept}, {"drop", Verdict::deny}, {"reject", Verdict::deny},
      {"return", Verdict::leave},  {"jump", Verdict::jump}, {"goto", Verdict::jump},
      {"vmap", Verdict::jump}};
  bool isForNewConnections = false;
  for (const rapidjson::Value& statement : base::elements(json, "expr")) {
    if (!statement.IsObject() || statement.ObjectEmpty()) continue;
    const std::string_view kind = base::asText(statement.MemberBegin()->name);
    const auto known = verdicts.find(kind);
    if (known != verdicts.end()) {
      rule.verdict = kind == "vmap" ? verdictOfMap(statement.MemberBegin()->value) : known->second;
      rule.target = base::text(statement.MemberBegin()->value, "target");
    }
    const rapidjson::Value& match = base::child(statement, "match");
    if (base::text(match, "right") == "new" && base::text(match, "op") == "in") {
      isForNewConnections = true;
      continue;
    }
    if (kind == "vmap" || (known == verdicts.end() && kind != "counter" && kind != "log"))
      rule.isUnconditional = false;
  }
  if (isForNewConnections && rule.verdict != Verdict::deny) rule.isUnconditional = false;
  rule.admitsClients =
      (rule.verdict == Verdict::accept || rule.verdict == Verdict::jump) && selectsClients(json);
  return rule;
}

const std::string& identifier(const std::string& name) {
  auto isAllowed = [](unsigned char each) {
    return std::isalnum(each) != 0 || std::string_view("_-./").contains(static_cast<char>(each));
  };
  if (name.empty() || !std::ranges::all_of(name, isAllowed))
    throw std::runtime_error("the name of a table or a chain has unusual characters");
  return name;
}

std::vector<std::string> rulesFor(const std::vector<FirewallException>& exceptions,
                                  const std::string& family) {
  std::vector<std::string> rules;
  for (const FirewallException& each : exceptions) {
    if ((family == "ip" && each.traffic == Traffic::icmpV6) ||
        (family == "ip6" && each.traffic == Traffic::service))
      continue;
    std::ostringstream rule;
    if (each.traffic == Traffic::tasks) rule << "ct mark " << taskMark;
    if (!each.device.empty())
      rule << (each.isIncoming ? "iifname \"" : "oifname \"") << each.device << '"';
    if (each.traffic == Traffic::service)
      rule << " ip daddr " << serviceAddress.text() << " " << each.protocol << " dport "
           << each.port;
    if (each.traffic == Traffic::icmpV6) rule << " meta l4proto 58";
    if (each.traffic == Traffic::replies) rule << " ct state established,related";
    if (each.traffic == Traffic::published) rule << " ct status dnat";
    rules.push_back(rule.str() + " accept");
  }
  return rules;
}

// nft does not list a rule as it was written, so the first rule's comment has a digest of all.
std::string chainChanges(const std::string& chain, const FilterChain* present,
                         const std::vector<std::string>& rules) {
  uint64_t digest = 0;
  for (const std::string& each : rules) digest = base::hashOf(each, digest);
  const std::string comment = "managed by droverd: " + std::to_string(digest);
  if (present && present->rules.size() == rules.size() && present->rules.front().text == comment)
    return {};
  std::ostringstream lines;
  lines << "add chain " << chain << "\nflush chain " << chain << "\n";
  for (const std::string& each : rules) {
    lines << "add rule " << chain << " " << each;
    if (&each == &rules.front()) lines << " comment \"" << comment << '"';
    lines << "\n";
  }
  return lines.str();
}

std::string removalOf(const std::string& chain) {
  return "flush chain " + chain + "\ndelete chain " + chain + "\n";
}

std::string jumpChanges(const std::string& prefix, const std::string& name, const FilterChain& base,
                        const std::string& own, std::optional<size_t> place) {
  std::ostringstream lines;
  const bool isAtEnd = place == base.rules.size();
  if (isAtEnd) lines << "add rule " << prefix << identifier(name) << " jump " << own << "\n";
  for (size_t i = 0; i < base.rules.size(); i++) {
    const FilterRule& rule = base.rules[i];
    if (i == place && !jumpsTo(rule, own))
      lines << "insert rule " << prefix << identifier(name) << " position " << rule.handle
            << " jump " << own << "\n";
    if (i != place && jumpsTo(rule, own))
      lines << "delete rule " << prefix << identifier(name) << " handle " << rule.handle << "\n";
  }
  return lines.str();
}

constexpr const char* ownForwardChain = "drover_forward";

// A verdict map can lead to any chain without a hook.
std::vector<std::string> targetsOf(const FilterTable& table, const FilterRule& rule) {
  if (rule.verdict != Verdict::jump) return {};
  if (!rule.target.empty()) return {rule.target};
  std::vector<std::string> names;
  for (const auto& [name, chain] : table) {
    if (!chain.hook) names.push_back(name);
  }
  return names;
}

// Searches these chains and those that they jump to, except droverd's own.
bool reachesRule(const FilterTable& table, std::vector<std::string> waiting,
                 const std::function<bool(const FilterRule&)>& matches) {
  for (std::set<std::string> seen{ownForwardChain}; !waiting.empty();) {
    const auto chain = table.find(waiting.back());
    waiting.pop_back();
    if (chain == table.end() || !seen.insert(chain->first).second) continue;
    for (const FilterRule& rule : chain->second.rules) {
      if (matches(rule)) return true;
      std::ranges::move(targetsOf(table, rule), std::back_inserter(waiting));
    }
  }
  return false;
}

}  // namespace

bool isContainerTable(std::string_view name) {
  return name.starts_with("drover") || name == "docker-bridges";
}

std::set<NftTableName> filteringTables(std::string_view json) {
  std::set<NftTableName> tables;
  const rapidjson::Document listed = base::parseJson(json);
  for (const rapidjson::Value& each : base::elements(listed, "nftables")) {
    const rapidjson::Value& chain = base::child(each, "chain");
    const std::string_view family = base::text(chain, "family"), table = base::text(chain, "table"),
                           name = base::text(chain, "name");
    const bool isIp = family == "ip" || family == "ip6";
    const bool isOfIptables =
        isIp && (table == "filter" || table == "mangle" || table == "raw" || table == "security") &&
        (name == "INPUT" || name == "FORWARD" || name == "OUTPUT");
    if (hookOf(chain) && (isIp || family == "inet") && !isOfIptables && !isContainerTable(table) &&
        table != "firewalld")
      tables.insert({std::string(family), std::string(table)});
  }
  return tables;
}

FilterTable parseNftTable(std::string_view json) {
  FilterTable table;
  const rapidjson::Document listed = base::parseJson(json);
  for (const rapidjson::Value& each : base::elements(listed, "nftables")) {
    if (const rapidjson::Value* chain = base::member(each, "chain")) {
      FilterChain& parsed = table[std::string(base::text(*chain, "name"))];
      parsed.hook = hookOf(*chain);
      parsed.dropsByPolicy = base::text(*chain, "policy") == "drop";
    }
    if (const rapidjson::Value* rule = base::member(each, "rule"))
      table[std::string(base::text(*rule, "chain"))].rules.push_back(parseRule(*rule));
  }
  return table;
}

bool listsClients(const FilterTable& table) {
  std::vector<std::string> denying;
  for (const auto& [name, chain] : table) {
    if (chain.hook == Hook::forward && placeOfJump(table, name, ownForwardChain))
      denying.push_back(name);
  }
  const auto accepts = [](const FilterRule& rule) { return rule.verdict == Verdict::accept; };
  return reachesRule(table, std::move(denying), [&](const FilterRule& rule) {
    return rule.admitsClients &&
           (accepts(rule) || reachesRule(table, targetsOf(table, rule), accepts));
  });
}

std::string engineTableChanges(const NftTableName& name, const FilterTable& table, bool isWanted) {
  const std::string prefix = name.family + " " + name.name + " ", own = "drover_ports";
  const auto forward = table.find("filter-FORWARD");
  if (forward == table.end()) return {};
  const FilterChain* present = table.contains(own) ? &table.at(own) : nullptr;
  const std::string jumps = jumpChanges(prefix, forward->first, forward->second, own,
                                        isWanted ? std::optional<size_t>(0) : std::nullopt);
  if (!isWanted) return present ? jumps + removalOf(prefix + own) : jumps;
  return chainChanges(prefix + own, present, rulesFor(meshExceptions(), name.family)) + jumps;
}

std::string nftChanges(const NftTableName& name, const FilterTable& table,
                       const std::optional<std::set<std::string>>& named) {
  std::string changes;
  const std::string prefix = name.family + " " + name.name + " ";
  for (Hook hook : allHooks) {
    const std::string own = "drover_" + nameOf(hook);
    std::string jumps;
    bool isNeeded = false;
    for (const auto& [chainName, chain] : table) {
      if (chain.hook != hook) continue;
      const std::optional<size_t> place = named ? placeOfJump(table, chainName, own) : std::nullopt;
      isNeeded = isNeeded || place.has_value();
      jumps += jumpChanges(prefix, chainName, chain, own, place);
    }
    const FilterChain* present = table.contains(own) ? &table.at(own) : nullptr;
    if (isNeeded && named)
      changes +=
          chainChanges(prefix + own, present,
                       rulesFor(exceptionsFor(hook, *named, !listsClients(table)), name.family));
    changes += jumps;
    if (!isNeeded && present) changes += removalOf(prefix + own);
  }
  if (!changes.empty()) identifier(name.name);
  return changes;
}

}  // namespace overlay
