#include "overlay/kernel/sources.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "overlay/kernel/firewall.h"

namespace overlay {

std::vector<Subnet> widest(std::vector<Subnet> all) {
  std::sort(all.begin(), all.end());
  std::vector<Subnet> kept;
  for (const Subnet& each : all) {
    if (kept.empty() || !kept.back().contains(each)) kept.push_back(each);
  }
  return kept;
}

std::optional<Mac> sourceMac(const Network& network, const Address& address) {
  const Pool* pool = network.pool(address.bits);
  const Pool* v4 = network.pool(32);
  if (!pool || !v4 || !pool->subnet.contains(address)) return std::nullopt;
  return macOf(v4->subnet.at(pool->subnet.placeOf(address)));
}

std::map<Address, Mac> ownSources(const NetworkDirectory::All& networks,
                                  const catalog::ContainerIndex::Owned& containers) {
  std::map<std::string_view, const Network*> byName;
  for (const auto& [id, network] : networks) byName.emplace(network.name, &network);
  std::map<Address, Mac> sources;
  for (const auto& [id, entry] : containers) {
    for (const catalog::Endpoint& endpoint : entry->second.endpoints) {
      auto network = byName.find(endpoint.network);
      if (network == byName.end()) continue;
      std::optional<Mac> given = parseMac(endpoint.mac);
      std::optional<Address> v4 = Address::parse(endpoint.address);
      if (!given && v4) given = macOf(*v4);
      for (const std::string& text : {endpoint.address, endpoint.addressV6}) {
        std::optional<Address> address = Address::parse(text);
        if (given && address) sources[*address] = *given;
      }
    }
  }
  return sources;
}

std::vector<Subnet> subnetsOf(const NetworkDirectory::All& networks) {
  std::vector<Subnet> subnets;
  for (const auto& [id, network] : networks) {
    for (const Pool& each : network.pools) subnets.push_back(each.subnet);
  }
  return widest(std::move(subnets));
}

RuleTable sourceRules(const NetworkDirectory::All& networks,
                      const std::map<Address, Mac>& sources) {
  RuleTable table{std::string("bridge ") + firewallTable, {}, {}};
  if (networks.empty()) return table;
  for (const Subnet& each : subnetsOf(networks))
    table.elements[each.first.bits == 32 ? "subnets" : "subnets6"].insert(each.text());
  for (const auto& [address, mac] : sources)
    table.elements[address.bits == 32 ? "sources" : "sources6"].insert(textOf(mac) + " . " +
                                                                       address.text());
  table.rules = declared("subnets", "ipv4_addr\nflags interval") +
                declared("subnets6", "ipv6_addr\nflags interval") +
                declared("sources", "ether_addr . ipv4_addr") +
                declared("sources6", "ether_addr . ipv6_addr");
  // What comes from other hosts these have looked at.
  table.rules += R"(chain prerouting {
type filter hook prerouting priority -10;
iifname "drv-v*" accept
ip saddr @subnets ether saddr . ip saddr != @sources counter drop
arp saddr ip @subnets arp saddr ether . arp saddr ip != @sources counter drop
ip6 saddr @subnets6 ether saddr . ip6 saddr != @sources6 counter drop
}
)";
  return table;
}

}  // namespace overlay
