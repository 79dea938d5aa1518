#include "ingress/policy/chains.h"

#include "overlay/kernel/client_tunnel.h"
#include "overlay/kernel/mesh.h"
#include "overlay/model/service_address.h"

namespace policy {
namespace {

std::string replaced(std::string text, const std::string& word, const std::string& by) {
  for (size_t at = text.find(word); at != std::string::npos; at = text.find(word, at + by.size()))
    text.replace(at, word.size(), by);
  return text;
}

// Repeats each line that has a $ for IPv4 and for IPv6.
std::string forBothFamilies(const std::string& lines) {
  std::string text;
  for (size_t at = 0, end = 0; at < lines.size(); at = end + 1) {
    end = lines.find('\n', at);
    const std::string line = lines.substr(at, end + 1 - at);
    text += replaced(replaced(line, "$ip", "ip"), "$", "4");
    if (line.contains('$')) text += replaced(replaced(line, "$ip", "ip6"), "$", "6");
  }
  return text;
}

// A SYN is always checked, because conntrack may still have its tuple from an address's last
// holder.
std::string hookChain(const std::string& hook, int priority) {
  return "chain " + hook + " {\ntype filter hook " + hook + " priority " +
         std::to_string(priority) + ";\ntcp flags & (syn | ack) == syn goto new_" + hook +
         "\nct state established,related accept\nct state untracked meta l4proto udp accept\n"
         "goto new_" +
         hook + "\n}\n";
}

// Counts the packet in the sets with this name. A rule ends early if its set is full.
std::string countingChain(const std::string& name, const std::string& verdict) {
  return replaced(replaced(R"(chain NAME {
tcp flags & (syn | ack) != syn VERDICT
meta l4proto { tcp, udp } update @NAME$ { $ip saddr . $ip daddr . meta l4proto . th dport counter } VERDICT
meta l4proto != { tcp, udp } update @NAME$ { $ip saddr . $ip daddr . meta l4proto . th dport & 0 counter } VERDICT
update @NAME_lost { meta nfproto counter } VERDICT
VERDICT
}
)",
                           "NAME", name),
                  "VERDICT", verdict);
}

constexpr const char* declarations = R"(set bridges { type ifname; }
set policed { type ifname; }
set restricted { type ifname; }
set senders { type ifname; }
set hosts$ { type ipv$_addr; }
set nodes$ { type ipv$_addr; }
set vips$ { type ipv$_addr; }
set closed$ { type ipv$_addr; }
set closed_tcp { type inet_service; }
set closed_udp { type inet_service; }
set audited$ { type ipv$_addr; }
set services { type ipv4_addr; }
set overlay$ { type ipv$_addr; flags interval; }
set policed$ { type ipv$_addr; flags interval; }
set containers$ { type ipv$_addr; flags interval; }
set inside$ { type ipv$_addr; flags interval; }
map to$ { type ipv$_addr : verdict; }
map from$ { type ipv$_addr : verdict; }
map from_frames { type ifname . ether_addr : verdict; }
map via_tcp { type inet_service : verdict; }
map via_udp { type inet_service : verdict; }
map forward_tcp { type inet_service : verdict; }
map forward_udp { type inet_service : verdict; }
map input_tcp { type inet_service : verdict; }
map input_udp { type inet_service : verdict; }
)";

constexpr const char* countedSets =
    R"(set seen$ { type ipv$_addr . ipv$_addr . inet_proto . inet_service; COUNTED }
set denied$ { type ipv$_addr . ipv$_addr . inet_proto . inet_service; COUNTED }
set seen_lost { type nf_proto; COUNTED }
set denied_lost { type nf_proto; COUNTED }
set refused_tcp { type inet_service; COUNTED }
set refused_udp { type inet_service; COUNTED }
)";

constexpr const char* connectionChains = R"(chain new_prerouting {
iifname { HOSTS, CLIENTS } accept
iifname @bridges $ip saddr @hosts$ accept
icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert, nd-router-solicit, mld-listener-report, mld-listener-done, mld2-listener-report } jump neighbors
iifname @policed $ip daddr @policed$ $ip daddr != @vips$ tcp flags & (syn | ack) != syn accept
iifname @restricted meta l4proto igmp drop
iifname @restricted ether daddr & 01:00:00:00:00:00 == 01:00:00:00:00:00 goto denied
iifname @senders $ip saddr != @overlay$ goto denied
ip daddr @services udp dport { DNS } accept
ip daddr @services tcp dport { DNS, METADATA } accept
$ip daddr @vips$ accept
$ip daddr @closed$ drop
jump check
iifname @bridges jump via
iifname "br-*" $ip saddr @containers$ jump via
iifname "br-*" fib saddr . iif oif missing jump via
goto record
}
chain neighbors {
ip6 daddr { fe80::/10, ff02::/16 } accept
ip6 daddr @overlay6 accept
}
chain check {
$ip saddr vmap @to$
$ip daddr vmap @from$
iifname . ether daddr vmap @from_frames
}
chain record {
$ip saddr @audited$ goto seen
$ip daddr @audited$ goto seen
}
chain via {
$ip daddr @nodes$ goto via_ports
fib daddr type local goto via_ports
}
chain via_ports {
tcp dport vmap @via_tcp
udp dport vmap @via_udp
}
chain balanced {
jump check
goto record
}
chain from_nodes {
ip saddr 169.254.0.0/16 accept
ip6 saddr fc00::/7 accept
}
chain new_input {
iifname { HOSTS } accept
iifname CLIENTS jump from_nodes
$ip daddr @vips$ goto balanced
tcp dport vmap @input_tcp
udp dport vmap @input_udp
}
chain refused {
meta l4proto tcp update @refused_tcp { ct original proto-dst counter } drop
meta l4proto udp update @refused_udp { ct original proto-dst counter } drop
drop
}
chain unlisted {
accept
}
chain new_forward {
ct status & dnat == 0 accept
iifname { HOSTS } accept
iifname CLIENTS jump from_nodes
ct original $ip daddr @vips$ goto balanced
meta l4proto tcp ct original proto-dst @closed_tcp drop
meta l4proto udp ct original proto-dst @closed_udp drop
meta l4proto tcp ct original proto-dst vmap @forward_tcp
meta l4proto udp ct original proto-dst vmap @forward_udp
)";

std::string portsText(const overlay::ServicePort& port) {
  return std::to_string(port.asked) + ", " + std::to_string(port.served);
}

}  // namespace

overlay::RuleTable fixedChains(const std::string& defaultChain) {
  // Prerouting follows conntrack and precedes all DNAT. The others precede the table `inet drover`.
  constexpr int beforeNat = -130, beforeFirewall = -15;
  std::string rules = declarations + hookChain("prerouting", beforeNat) +
                      hookChain("forward", beforeFirewall) + hookChain("input", beforeFirewall) +
                      countingChain("seen", "accept") + countingChain("denied", "drop") +
                      connectionChains;
  // A packet without a conntrack entry, such as a neighbor advertisement, gets this far too.
  if (!defaultChain.empty())
    rules += "ct status dnat iifname != CLIENTS $ip daddr @containers$ goto " + defaultChain + "\n";
  rules = replaced(rules + "}\n", "HOSTS", std::string("\"lo\", \"") + overlay::meshDevice + '"');
  rules = replaced(std::move(rules), "CLIENTS", std::string("\"") + overlay::clientDevice + '"');
  rules = replaced(std::move(rules), "DNS", portsText(overlay::nameServerPort));
  rules = replaced(std::move(rules), "METADATA", portsText(overlay::metadataPort));
  overlay::RuleTable table{std::string("inet ") + tableName, forBothFamilies(rules), {}};
  table.dynamicSets = forBothFamilies(
      replaced(countedSets, "COUNTED",
               "flags dynamic,timeout; timeout 2m; size " + std::to_string(kernelFlows) + ";"));
  return table;
}

overlay::RuleTable taggedFrameRules(bool isWanted) {
  constexpr const char* rules = R"(chain prerouting {
type filter hook prerouting priority -12;
iifname "veth*" vlan id 0 counter drop
iifname "veth*" ether type 8021ad vlan id 0 counter drop
}
)";
  return {std::string("bridge ") + tableName, isWanted ? rules : "", {}};
}

}  // namespace policy
