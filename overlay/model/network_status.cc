#include "overlay/model/network_status.h"

#include <algorithm>
#include <utility>

#include "base/json.h"

namespace overlay {
namespace {

void addReserved(const Network& network, std::set<Address>& used) {
  for (const Pool& pool : network.pools) {
    used.insert({pool.subnet.first, pool.gateway});
    if (pool.subnet.first.bits == 32) used.insert(pool.subnet.at(pool.subnet.size() - 1));
    for (const auto& [name, address] : pool.auxiliary) used.insert(address);
  }
  auto addVirtual = [&](const Address& address) {
    used.insert(address);
    if (std::optional<Address> v6 = network.virtualV6(address)) used.insert(*v6);
  };
  for (const auto& [service, address] : network.virtualIps) addVirtual(address);
  for (const auto& [node, address] : network.hostIps) addVirtual(address);
}

}  // namespace

std::string networkStatus(const Network& network, std::set<Address> assigned) {
  std::set<Address> used = std::move(assigned);
  addReserved(network, used);
  auto usedIn = [&](const Subnet& subnet) {
    return static_cast<uint64_t>(std::count_if(
        used.begin(), used.end(), [&](const Address& each) { return subnet.contains(each); }));
  };
  base::JsonWriter json;
  json.object().object("IPAM").object("Subnets");
  for (const Pool& pool : network.pools) {
    const Subnet range = pool.range.value_or(pool.subnet);
    json.object(pool.subnet.text()).member("IPsInUse", usedIn(pool.subnet));
    json.member("DynamicIPsAvailable", range.size() - usedIn(range)).endObject();
  }
  return json.endObject().endObject().endObject().text();
}

}  // namespace overlay
