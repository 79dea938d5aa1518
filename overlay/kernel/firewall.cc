#include "overlay/kernel/firewall.h"

#include <utility>

#include "overlay/kernel/client_tunnel.h"
#include "overlay/kernel/mesh.h"
#include "overlay/model/service_address.h"

namespace overlay {
namespace {

// "{ a, b }" of those of one family; empty if there is none.
std::string setOf(const std::set<Address>& addresses, int bits) {
  std::string text;
  for (const Address& each : addresses) {
    if (each.bits == bits) text.append(text.empty() ? "{ " : ", ").append(each.text());
  }
  return text.empty() ? text : text + " }";
}

std::string setOf(const std::set<uint16_t>& ports) {
  std::string text;
  for (uint16_t each : ports) text.append(text.empty() ? "{ " : ", ").append(std::to_string(each));
  return text + " }";
}

// The devices that lead to other hosts.
std::string hostDevices() {
  return std::string("{ \"") + meshDevice + "\", \"" + clientDevice + "\" }";
}

// Through the mesh comes what goes between containers, and what hosts ask of each other's published
// ports. The former is not to be followed connection by connection once more on its way, nor is
// that of networks that are not encrypted. Packets are asked for their port first, which costs
// least.
std::string meshRules(const FirewallPorts& ports, const PublishedPorts& published) {
  const std::string in = std::string("iifname \"") + meshDevice + "\" ";
  const std::string out = std::string("oifname \"") + meshDevice + "\" ";
  const std::string tunnel = "udp dport " + std::to_string(ports.encrypted) + " ";
  const std::string plain = "udp dport " + std::to_string(ports.plain) + " notrack\n";
  std::string rules = "chain raw_in {\ntype filter hook prerouting priority -300;\n";
  rules += tunnel + in + "notrack\n" + plain;
  // The device may carry what processes of this host ask of 127.0.0.1, and no other's.
  rules += "ip daddr 127.0.0.0/8 iifname " + hostDevices() + " counter drop\n}\n";
  rules += "chain raw_out {\ntype filter hook output priority -300;\n";
  rules += tunnel + out + "notrack\n" + plain + "}\n";
  rules += "chain mesh_in {\n" + tunnel + "accept\n";
  if (!published.tcp.empty()) rules += "tcp dport " + setOf(published.tcp) + " accept\n";
  if (!published.udp.empty()) rules += "udp dport " + setOf(published.udp) + " accept\n";
  rules += "ct state established,related accept\nmeta l4proto ipv6-icmp accept\ncounter drop\n}\n";
  return rules + "chain mesh_forward {\nct status dnat accept\ncounter drop\n}\n";
}

// Before others look for who publishes such a port. Containers on the host's network ask as its
// own processes do.
std::string serviceRules(const std::set<Address>& services) {
  auto chain = [](const std::string& name, const std::string& hook, const std::string& asked) {
    std::string rules = "chain " + name + " {\ntype nat hook " + hook + " priority -120;\n";
    for (auto [protocol, port] :
         {std::pair{"udp", nameServerPort}, {"tcp", nameServerPort}, {"tcp", metadataPort}})
      rules += "ip daddr " + asked + " " + protocol + " dport " + std::to_string(port.asked) +
               " dnat ip to " + serviceAddress.text() + ":" + std::to_string(port.served) + "\n";
    return rules + "}\n";
  };
  return chain("services", "prerouting", setOf(services, 32)) +
         chain("host_services", "output", serviceAddress.text());
}

// From one network to another one goes only what is published.
std::string apartRules() {
  return declared("bridges", "ifname") + declared("same", "ifname . ifname") +
         "chain apart {\niifname . oifname @same return\nct status dnat return\ncounter drop\n}\n";
}

// A packet from another device may enter a closed bridge only as a reply, or through destination
// NAT, which is how published ports work. A forged source address would make the packet eligible
// for the NAT of a service's virtual IP.
std::string closedRules() {
  return declared("closed4", "ifname") + declared("closed6", "ifname") +
         declared("subnets4", "ipv4_addr\nflags interval") +
         declared("subnets6", "ipv6_addr\nflags interval") + R"(chain closed {
iifname . oifname @same return
ct state established,related return
iifname != @bridges ip saddr @subnets4 counter drop
iifname != @bridges ip6 saddr @subnets6 counter drop
ct status dnat return
counter drop
}
)";
}

}  // namespace

RuleTable firewallRules(const FirewallPlan& plan) {
  const FirewallPorts& ports = plan.ports;
  auto text = [](uint16_t port) { return std::to_string(port); };
  const std::string mesh = std::string("\"") + meshDevice + "\"";
  const std::string ours = "@bridges";
  const std::string tcp = "tcp dport " + text(ports.cluster);
  const std::string udp = "udp dport { " + text(ports.gossip) + ", " + text(ports.wireguard) +
                          ", " + text(ports.encrypted) + ", " + text(ports.plain) + " }";
  std::string rules = meshRules(ports, plan.published) + serviceRules(plan.services) + apartRules();
  rules += closedRules();
  rules += "chain input {\ntype filter hook input priority -10;\n";
  rules += "udp dport " + text(ports.encrypted) + " iifname != " + mesh + " counter drop\n";
  rules += "iifname " + hostDevices() + " jump mesh_in\n";
  rules += "udp dport " + text(ports.plain) + " iifname " + ours + " counter drop\n";
  for (int bits : {32, 128}) {
    std::string known = setOf(plan.hosts, bits);
    std::string from = bits == 32 ? "ip saddr != " : "ip6 saddr != ";
    std::string family = bits == 32 ? "meta nfproto ipv4 " : "meta nfproto ipv6 ";
    rules += family + "udp dport " + text(ports.plain);
    rules += (known.empty() ? "" : " " + from + known) + " counter drop\n";
  }
  rules += "udp dport " + text(ports.plain) + " accept\n";
  rules += tcp + " iifname " + ours + " counter drop\n";
  rules += udp + " iifname " + ours + " counter drop\n}\n";
  rules += "chain forward {\ntype filter hook forward priority -10;\n";
  rules += "tcp flags syn oifname " + hostDevices() + " tcp option maxseg size set rt mtu\n";
  // The rules below have accepted the first packet of such a connection, and would accept the rest.
  rules += "ct state established ct status dnat accept\n";
  for (int bits : {32, 128}) {
    std::string known = setOf(plan.hosts, bits);
    if (known.empty()) continue;
    std::string to = std::string(bits == 32 ? "ip" : "ip6") + " daddr " + known + " ";
    rules += to + tcp + " iifname " + ours + " counter drop\n";
    rules += to + udp + " iifname " + ours + " counter drop\n";
  }
  rules += "iifname @bridges oifname @bridges jump apart\n";
  rules += "meta nfproto ipv4 oifname @closed4 jump closed\n";
  rules += "meta nfproto ipv6 oifname @closed6 jump closed\n";
  rules += "iifname " + hostDevices() + " jump mesh_forward\n";
  rules += "oifname " + hostDevices() + " jump mesh_forward\n}\n";
  rules += "chain output {\ntype filter hook output priority -10;\n";
  rules += "udp dport " + text(ports.encrypted) + " oifname != " + mesh + " counter drop\n}\n";
  RuleTable table{std::string("inet ") + firewallTable, std::move(rules), {}};
  std::set<std::string> bridges = plan.bridges;
  bridges.insert("docker0");
  for (const std::string& each : bridges) {
    std::string name = '"' + each + '"';
    table.elements["same"].insert(name + " . " + name);
    table.elements["bridges"].insert(std::move(name));
  }
  for (const std::string& each : plan.closedV4) table.elements["closed4"].insert('"' + each + '"');
  for (const std::string& each : plan.closedV6) table.elements["closed6"].insert('"' + each + '"');
  for (const Subnet& each : plan.subnets)
    table.elements[each.first.bits == 32 ? "subnets4" : "subnets6"].insert(each.text());
  return table;
}

std::string segmentRules(uint32_t meshMtu) {
  constexpr uint32_t headersV6 = 60;
  if (meshMtu <= headersV6) return {};
  return "chain segments {\ntype filter hook postrouting priority -10;\ntcp flags syn oifname " +
         hostDevices() + " tcp option maxseg size set " + std::to_string(meshMtu - headersV6) +
         "\n}\n";
}

}  // namespace overlay
