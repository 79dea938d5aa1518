#include "overlay/model/service_address.h"

namespace overlay {

Address serviceAddressOf(const Network& network) {
  const Pool* pool = network.internal ? network.pool(32) : nullptr;
  return pool ? pool->gateway : serviceAddress;
}

std::set<Address> serviceAddresses(const NetworkDirectory& networks) {
  std::set<Address> addresses{serviceAddress};
  for (const auto& [id, network] : networks.all()) addresses.insert(serviceAddressOf(network));
  return addresses;
}

}  // namespace overlay
