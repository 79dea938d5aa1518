#include "overlay/kernel/client_tunnel.h"

#include <string>

#include "overlay/kernel/firewall.h"
#include "overlay/kernel/mesh.h"

namespace overlay {
namespace {

// The mesh is subnet 0 of the cluster's IPv6 prefix, and the tunnel is subnet 1.
constexpr Address::Number clientSubnetBit = Address::Number{1} << (128 - meshPrefix);

}  // namespace

Address clientTunnelAddress(const Address& mesh) {
  if (mesh.bits == 32) return clientSubnetV4.at(meshSubnetV4.placeOf(mesh));
  return {128, mesh.number | clientSubnetBit};
}

Address meshAddressBehind(const Address& address, const Address& anyMeshV6) {
  if (clientSubnetV4.contains(address)) return meshSubnetV4.at(clientSubnetV4.placeOf(address));
  const bool isInTunnel =
      address.bits == 128 &&
      (address.number ^ clientTunnelAddress(anyMeshV6).number) < clientSubnetBit;
  return isInTunnel ? Address{128, address.number ^ clientSubnetBit} : address;
}

uint32_t ReturnPath::mark() const {
  return returnMarkBase | static_cast<uint32_t>(meshSubnetV4.placeOf(meshV4));
}

RuleTable returnRules(const std::vector<ReturnPath>& paths) {
  RuleTable table{std::string("inet ") + firewallTable + "_clients", {}, {}};
  if (paths.empty()) return table;
  for (const ReturnPath& each : paths) {
    const std::string mac = textOf(each.mac) + " : ", mark = std::to_string(each.mark());
    table.elements["zones"].insert(mac + std::to_string(each.mark() & ~returnMarkMask));
    table.elements["marks"].insert(mac + mark);
    table.elements["sources"].insert(mark + " : " + clientTunnelAddress(each.meshV4).text());
    table.elements["sources6"].insert(mark + " : " + clientTunnelAddress(each.meshV6).text());
  }
  const std::string device = std::string("\"") + clientDevice + "\" ";
  const std::string isMarked =
      "ct mark & " + std::to_string(returnMarkMask) + " == " + std::to_string(returnMarkBase) + " ";
  std::string& rules = table.rules;
  rules += R"(map zones { typeof ether saddr : ct zone; }
map marks { type ether_addr : mark; }
map sources { type mark : ipv4_addr; }
map sources6 { type mark : ipv6_addr; }
)";
  // A client may use one source port for two nodes. The zones keep those connections apart.
  rules += "chain zones {\ntype filter hook prerouting priority -300;\n";
  rules += "iifname " + device + "ct original zone set ether saddr map @zones\n}\n";
  // Requests carry the mark too, so that the reverse-path filter finds the route to the client.
  rules += "chain prerouting {\ntype filter hook prerouting priority -150;\n";
  rules += "iifname " + device + "ct state new ct mark set ether saddr map @marks\n";
  rules += isMarked + "ct direction original meta mark set ct mark\n}\n";
  // A reply gets the mark after firewalld's reverse-path filter, which would look for the container
  // in the mark's routing table.
  rules += "chain replies {\ntype filter hook prerouting priority 100;\n";
  rules += isMarked + "ct direction reply meta mark set ct mark\n}\n";
  rules += "chain output {\ntype route hook output priority -150;\n";
  rules += isMarked + "ct direction reply meta mark set ct mark\n}\n";
  // The engine's userland proxy hides the client anyway, and this host may have no route to it.
  rules += "chain input {\ntype nat hook input priority 100;\n";
  rules += "iifname " + device + "meta nfproto ipv4 snat ip to ct mark map @sources\n";
  rules += "iifname " + device + "meta nfproto ipv6 snat ip6 to ct mark map @sources6\n";
  // The VXLAN packet would inherit the mark, and be routed back into the tunnel.
  rules += "}\nchain postrouting {\ntype filter hook postrouting priority 200;\n";
  rules += "oifname " + device + "meta mark set 0\n}\n";
  return table;
}

}  // namespace overlay
