#include "overlay/kernel/fast_path.h"

#include <set>

#include "overlay/kernel/firewall.h"
#include "overlay/kernel/mesh.h"

namespace overlay {
namespace {

void add(std::string& list, const std::string& element) {
  list.append(list.empty() ? "" : ", ").append(element);
}

// An nft set; one without elements cannot be written with them.
std::string set(const std::string& name, const std::string& type, const std::string& elements) {
  std::string text = "set " + name + " {\ntype " + type + "\n";
  return text + (elements.empty() ? "" : "elements = { " + elements + " }\n") + "}\n";
}

// The sending side of routed_path.h. Both hosts decrement the TTL, so it is raised by two. A SYN
// takes the tunnel, so that the other host never waits for ARP from a container that has not
// started yet.
std::string routedRule(const RoutedNetwork& network, const Subnet& subnet, unsigned mesh) {
  std::string targets;
  for (const auto& [address, mac] : network.targets) {
    if (subnet.contains(address)) add(targets, textOf(mac) + " . " + address.text());
  }
  if (targets.empty() || mesh == 0) return {};
  const bool isV4 = subnet.first.bits == 32;
  const std::string ip = isV4 ? "ip" : "ip6", ttl = isV4 ? "ip ttl" : "ip6 hoplimit";
  return ip + (isV4 ? " protocol" : " nexthdr") + " tcp tcp flags & syn == 0 " + ttl + " 64 " + ip +
         " saddr " + subnet.text() + " ether daddr . " + ip + " daddr { " + targets + " } " + ttl +
         " set 66 fwd " + ip + " to " + ip + " daddr device " + std::to_string(mesh) + "\n";
}

// Between one network's containers here and elsewhere.
std::string ofNetwork(const std::string& device, const Tunnel& tunnel, const BridgePorts& ports,
                      const std::map<Address, Mac>& own, DeviceIndex indexOf) {
  std::string names, here, elsewhere, senders[2];  // of IPv4 and of IPv6
  for (const auto& [name, port] : ports) {
    if (port.bridge != tunnel.bridge) continue;
    add(names, '"' + name + '"');
    for (const auto& [address, mac] : own) {
      if (!port.macs.contains(mac)) continue;
      add(senders[address.bits == 128],
          '"' + name + "\" . " + textOf(mac) + " . " + address.text());
    }
    for (const Mac& mac : port.macs) add(here, textOf(mac));
  }
  for (const Mac& mac : tunnel.containers) add(elsewhere, textOf(mac));
  if (here.empty() || elsewhere.empty()) return {};
  // Names of chains have no hyphen.
  const std::string suffix = "_" + device.substr(device.rfind('-') + 1);
  const std::string on = "\ntype filter hook ingress device";
  const auto to = [indexOf](const std::string& name) {
    return " fwd to " + std::to_string(indexOf(name.c_str())) + "\n";
  };
  const std::string only = tunnel.hasPolicy ? " tcp flags & syn == 0" : "";
  std::string rules = set("here" + suffix, "ether_addr", here) +
                      set("elsewhere" + suffix, "ether_addr", elsewhere) +
                      set("senders" + suffix, "iface_index . ether_addr . ipv4_addr", senders[0]) +
                      set("senders6" + suffix, "iface_index . ether_addr . ipv6_addr", senders[1]);
  rules += "chain send" + suffix + " {\n";
  for (const Subnet& each : tunnel.routed.subnets)
    rules += routedRule(tunnel.routed, each, indexOf(meshDevice));
  rules += to(device) + "}\n";
  rules += "chain out" + suffix + " {" + on + "s = { " + names + " } priority 0;\n";
  for (const char* family : {"", "6"}) {
    rules += "ether daddr @elsewhere" + suffix + " iif . ether saddr . ip" + family +
             " saddr @senders" + family + suffix + only + " goto send" + suffix + "\n";
  }
  rules += "}\nchain in" + suffix + " {" + on + " \"" + device + "\" priority 0;\n";
  rules += "ether daddr @here" + suffix + " ether saddr @elsewhere" + suffix + only +
           to(tunnel.bridge) + "}\n";
  return rules;
}

}  // namespace

std::string fastPathRules(const Tunnels& tunnels, const BridgePorts& ports,
                          const std::map<Address, Mac>& own, DeviceIndex indexOf) {
  std::string table = std::string("table netdev ") + firewallTable;
  std::string rules;
  for (const auto& [device, tunnel] : tunnels)
    rules += ofNetwork(device, tunnel, ports, own, indexOf);
  std::string anew = "add " + table + "\ndelete " + table + "\n";
  return rules.empty() ? anew : anew + table + " {\n" + rules + "}\n";
}

}  // namespace overlay
