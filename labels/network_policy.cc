#include "labels/network_policy.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "base/spelling.h"
#include "labels/words.h"

namespace labels {
namespace {

using PolicyPeer = PolicyEntry::Peer;

// Each pair of a peer and a port is a rule that a new connection may have to pass.
constexpr size_t maxPolicyRules = 200, maxAllowedSubnets = 1'000, maxPeerText = 300;

std::optional<unsigned> decimalUpTo(std::string_view text, unsigned most) {
  unsigned number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number > most)
    return std::nullopt;
  return number;
}

// Returns the words of each entry. A YAML block has an entry on each line.
std::vector<std::vector<Part>> wordsOfEntries(std::string_view value) {
  std::vector<std::vector<Part>> entries(1);
  for (size_t at = 0; at < value.size();) {
    const size_t end = std::min(value.find_first_of(", \t\r\n", at), value.size());
    if (end > at) entries.back().push_back({value.substr(at, end - at), at});
    if (end < value.size() && (value[end] == ',' || value[end] == '\n')) entries.emplace_back();
    at = end + 1;
  }
  std::erase_if(entries, [](const auto& each) { return each.empty(); });
  if (entries.empty()) throw BadValue{0, "is empty; write all or none"};
  return entries;
}

// Returns an address or a subnet with its prefix length, or nothing if it has no address.
std::optional<std::string> policySubnetOf(const Part& word) {
  const size_t slash = word.text.find('/');
  const std::string address(word.text.substr(0, slash));
  const bool isV6 = address.contains(':');
  std::array<unsigned char, 16> bytes{};
  if (::inet_pton(isV6 ? AF_INET6 : AF_INET, address.c_str(), bytes.data()) != 1)
    return std::nullopt;
  const unsigned bits = isV6 ? 128 : 32;
  const std::optional<unsigned> prefix =
      slash == std::string_view::npos ? bits : decimalUpTo(word.text.substr(slash + 1), bits);
  if (!prefix)
    throw BadValue{word.at + slash + 1,
                   "the prefix length must be from 0 to " + std::to_string(bits)};
  return address + "/" + std::to_string(*prefix);
}

bool looksLikePorts(std::string_view word) {
  if (equalIgnoringCase(word, "icmp")) return true;
  return word.substr(0, word.find('/')).find_first_not_of("0123456789-") == std::string_view::npos;
}

BadValue unknownPeer(const Part& word, bool isDestination) {
  const std::string_view kind = word.text.substr(0, word.text.find_first_of("=:"));
  const std::string known =
      std::string("project, project=NAME, service=NAME, container=NAME, label.KEY=VALUE, ") +
      (isDestination ? "a subnet, internet, " : "") + "all or none";
  if (kind.contains('.') && !word.text.contains('='))
    return {word.at,
            shown(word.text) + " is no peer, and host names are not supported; use " + known};
  return {word.at, shown(word.text) + " is no peer; use " + known,
          kind == word.text || word.text[kind.size()] == '='
              ? base::nearest(lowered(kind),
                              {"project", "service", "container", "internet", "all", "none"})
              : ""};
}

PolicyEntry peerEntryOf(const Part& word, bool isDestination) {
  if (word.text.size() > maxPeerText || hasControls(word.text))
    throw BadValue{word.at, "a peer must be a text of at most 300 bytes"};
  PolicyEntry entry{PolicyPeer::all, std::string(word.text)};
  const size_t equals = word.text.find('=');
  const std::string kind = lowered(word.text.substr(0, equals));
  if (equals != std::string_view::npos) entry.name = word.text.substr(equals + 1);
  if (kind.starts_with("label.") && kind != "label.") {
    entry.peer = PolicyPeer::label;
    entry.key = word.text.substr(0, equals).substr(std::string_view("label.").size());
    return entry;
  }
  if (kind == "project" || kind == "stack" || kind == "service" || kind == "container") {
    entry.peer = kind == "service" ? PolicyPeer::service : PolicyPeer::project;
    if (kind == "container") entry.peer = PolicyPeer::container;
    if (entry.name ? entry.name->empty() : kind == "container")
      throw BadValue{word.at, "a name is missing"};
    if (entry.name && entry.name->find_first_of(":/*;\"'=") != std::string::npos)
      throw BadValue{word.at + equals + 1, shown(*entry.name) +
                                               " is no name; write SERVICE.PROJECT, and put a "
                                               "space before a port"};
    return entry;
  }
  if (kind == "all" && !entry.name) return entry;
  const bool isInternet = kind == "internet" && !entry.name;
  entry.name = policySubnetOf(word);
  if (!isInternet && !entry.name) throw unknownPeer(word, isDestination);
  if (!isDestination)
    throw BadValue{word.at, std::string("only containers can be named here; restrict outside "
                                        "clients with ") +
                                publishAllowLabel};
  entry.peer = isInternet ? PolicyPeer::internet : PolicyPeer::subnet;
  return entry;
}

PolicyEntries policyEntriesOf(std::string_view value, bool isDestination) {
  const std::vector<std::vector<Part>> given = wordsOfEntries(value);
  PolicyEntries entries;
  size_t rules = 0;
  for (const std::vector<Part>& words : given) {
    const Part& first = words.front();
    if (equalIgnoringCase(first.text, "none")) {
      if (given.size() > 1 || words.size() > 1) throw BadValue{first.at, "none must stand alone"};
      return {};
    }
    // As in "service=api 80, 443".
    const bool continues = looksLikePorts(first.text);
    if (continues && (entries.empty() || entries.back().ports.empty()))
      throw BadValue{first.at, "a port needs a peer before it, as in \"all 443\""};
    if (!continues) entries.push_back(peerEntryOf(first, isDestination));
    for (size_t i = continues ? 0 : 1; i < words.size(); i++)
      entries.back().ports.push_back(parsePolicyPorts(words[i].text, words[i].at));
    rules += continues ? words.size() : std::max<size_t>(words.size() - 1, 1);
    if (rules > maxPolicyRules)
      throw BadValue{first.at, "has more than 200 pairs of a peer and a port"};
  }
  return entries;
}

}  // namespace

std::string PolicyPorts::text() const {
  if (protocol == "icmp") return protocol;
  return std::to_string(first) + (last == first ? "" : "-" + std::to_string(last)) +
         (protocol == "tcp" ? "" : "/" + protocol);
}

PolicyPorts parsePolicyPorts(std::string_view text, size_t at) {
  if (equalIgnoringCase(text, "icmp")) return {"icmp"};
  const size_t slash = text.find('/');
  const std::string protocol =
      slash == std::string_view::npos ? "tcp" : lowered(text.substr(slash + 1));
  const std::string_view range = text.substr(0, slash);
  const size_t dash = range.find('-');
  const std::optional<unsigned> first = decimalUpTo(range.substr(0, dash), UINT16_MAX);
  const std::optional<unsigned> last =
      dash == std::string_view::npos ? first : decimalUpTo(range.substr(dash + 1), UINT16_MAX);
  if (!first || !last || *first == 0 || *last < *first || (protocol != "tcp" && protocol != "udp"))
    throw BadValue{at, shown(text) +
                           " is no port; write 5432, 53/udp, 8000-8099 or icmp, and put a comma "
                           "between peers"};
  return {protocol, static_cast<uint16_t>(*first), static_cast<uint16_t>(*last)};
}

PolicyEntries parsePolicyFrom(std::string_view value) {
  return policyEntriesOf(value, false);
}

PolicyEntries parsePolicyTo(std::string_view value) {
  return policyEntriesOf(value, true);
}

PolicyEntries parsePublishAllow(std::string_view value) {
  if (equalIgnoringCase(trimmed(value), "none")) return {};
  if (equalIgnoringCase(trimmed(value), "all")) return {{PolicyPeer::all, "all"}};
  PolicyEntries entries;
  for (const std::vector<Part>& words : wordsOfEntries(value)) {
    for (const Part& word : words) {
      std::optional<std::string> subnet =
          hasControls(word.text) ? std::nullopt : policySubnetOf(word);
      if (!subnet)
        throw BadValue{word.at, shown(word.text) +
                                    " is no address or subnet; host names and ports are not "
                                    "supported, and all and none must stand alone"};
      if (entries.size() == maxAllowedSubnets)
        throw BadValue{word.at, "has more than 1000 subnets"};
      entries.push_back({PolicyPeer::subnet, std::string(word.text), std::move(subnet)});
    }
  }
  return entries;
}

bool parseAuditMode(std::string_view value) {
  return chosen<bool>(value, "mode", {{"enforce", false}, {"audit", true}});
}

void readPolicyFrom(Reading& reading) {
  parsePolicyFrom(reading.value);
}
void readPolicyTo(Reading& reading) {
  parsePolicyTo(reading.value);
}
void readPolicyMode(Reading& reading) {
  parseAuditMode(reading.value);
}
void readPublishAllow(Reading& reading) {
  parsePublishAllow(reading.value);
}

bool isNetworkPolicyLabel(std::string_view key) {
  constexpr std::string_view start = "io.drover.pol";
  return equalIgnoringCase(key.substr(0, start.size()), start) || key == publishAllowLabel ||
         key.starts_with("io.drover.network.policy");
}

NetworkDefault networkDefaultOf(const Labels& network) {
  NetworkDefault found;
  for (const auto& [key, value] : network) {
    if (!isNetworkPolicyLabel(key)) continue;
    try {
      if (key == policyModeLabel) {
        found.isAudited = parseAuditMode(value);
      } else if (key == networkPolicyLabel) {
        found.from = parsePolicyFrom(value);
      } else if (key != policyExceptLabel) {
        found.problem = Problem{key, 0, "is no label of a network", networkPolicyLabel};
      } else if (found.from) {
        std::ranges::move(parsePolicyFrom(value), std::back_inserter(*found.from));
      } else {
        found.problem = Problem{key, 0, std::string("needs the label ") + networkPolicyLabel, ""};
      }
    } catch (const BadValue& bad) {
      found.problem = Problem{key, characterAt(value, bad.at), bad.what, bad.nearest};
    }
    if (found.problem) return {PolicyEntries(), false, std::move(found.problem)};
  }
  return found;
}

}  // namespace labels
