#include "cluster/agent/address_following.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace cluster {
namespace {

bool isIpv4(const Endpoint& address) {
  return !address.host().contains(':');
}

// In the 128 bits that both families have here.
int commonBits(const Endpoint& one, const Endpoint& other) {
  int bits = 0;
  for (size_t i = 0; i < one.ip.size() && bits == static_cast<int>(8 * i); i++)
    bits += std::countl_zero(static_cast<uint8_t>(one.ip[i] ^ other.ip[i]));
  return bits;
}

// An address that the interface had beside the old one may lead to another network, as a provider's
// internal address does. The node would stay there after the old address has returned.
bool canSucceed(const HostAddress& candidate, const Endpoint& old, bool isNew) {
  if (candidate.isDeprecated || candidate.isTemporary || isIpv4(candidate.ip) != isIpv4(old))
    return false;
  const auto isGlobalIpv6 = [](const Endpoint& each) { return (each.ip[0] & 0xe0) == 0x20; };
  return isNew || (isGlobalIpv6(old) && isGlobalIpv6(candidate.ip)) ||
         commonBits(candidate.ip, old) >= candidate.prefix + (isIpv4(old) ? 96 : 0);
}

void follow(Endpoint& address, const NodeAddresses& earlier, const std::vector<HostAddress>& host,
            FollowedAddresses& result) {
  const std::map<std::string, std::string>& known = earlier.interfaces;
  const auto replaced = earlier.replaced.find(address.host());
  const Endpoint former = replaced == earlier.replaced.end()
                              ? address
                              : Endpoint::parse(replaced->second, address.port).value_or(address);
  // The address that the node has taken meanwhile may be a fallback, or a floating one.
  if (const auto its = known.find(address.host());
      its != known.end() && std::ranges::any_of(host, [&](const HostAddress& each) {
        return each.ip.ip == former.ip && each.interface == its->second && !each.isDeprecated;
      }))
    address = former;
  const auto present =
      std::ranges::find(host, address.ip, [](const HostAddress& each) { return each.ip.ip; });
  const auto before = known.find(address.host());
  if (present == host.end() && before == known.end()) return;
  const std::string interface = present != host.end() ? present->interface : before->second;
  const HostAddress* successor = nullptr;
  std::string others;
  for (const HostAddress& each : host) {
    if (each.interface != interface || (present != host.end() && !present->isDeprecated)) continue;
    others += (others.empty() ? "" : ", ") + each.ip.host();
    if ((canSucceed(each, address, !known.contains(each.ip.host())) ||
         canSucceed(each, former, false)) &&
        (!successor || commonBits(each.ip, address) > commonBits(successor->ip, address)))
      successor = &each;
  }
  if (successor) address.ip = successor->ip.ip;
  if (address != former) result.addresses.replaced[address.host()] = former.host();
  std::map<std::string, std::string>& interfaces = result.addresses.interfaces;
  if (successor || present != host.end()) {
    interfaces[address.host()] = interface;
    for (const HostAddress& each : host) {
      if (each.interface == interface && !each.isTemporary) interfaces[each.ip.host()] = interface;
    }
    return;
  }
  for (const auto& [each, its] : known) {
    if (its == interface) interfaces[each] = its;
  }
  result.error =
      "this node's address " + address.host() + " is no longer on interface " + interface;
  if (!others.empty()) result.error += ", which has " + others;
  result.error += "; restore it, or run \"docker drover node set-address\" on this node";
}

}  // namespace

FollowedAddresses followInterfaces(NodeAddresses addresses, const std::vector<HostAddress>& host) {
  const NodeAddresses earlier = addresses;
  addresses.interfaces.clear();
  addresses.replaced.clear();
  FollowedAddresses result{std::move(addresses), {}};
  if (std::optional<Endpoint> dataPath = Endpoint::parse(result.addresses.dataPath, 0)) {
    follow(*dataPath, earlier, host, result);
    result.addresses.dataPath = dataPath->host();
  }
  follow(result.addresses.listen, earlier, host, result);
  follow(result.addresses.advertise, earlier, host, result);
  return result;
}

}  // namespace cluster
