#pragma once

// Where every host serves its own containers: an address that is link-local, so that it is no other
// host's, and the same everywhere, so that a container may be told of it once and for all.
//
// They ask at the ports of the service, and the firewall passes that on to ports of ours: who
// listens at port 53 of one address keeps all others on the host from publishing port 53.

#include <cstdint>
#include <set>

#include "overlay/model/address.h"
#include "overlay/model/network_directory.h"

namespace overlay {

constexpr const char* serviceDevice = "drv-host";
constexpr Address serviceAddress{32, 0xa9fea9fa};  // 169.254.169.250, as Rancher had it

struct ServicePort {
  uint16_t asked;   // by containers
  uint16_t served;  // by droverd, at serviceAddress
};
constexpr ServicePort nameServerPort{53, 7950};
constexpr ServicePort metadataPort{80, 7951};

// The address at which containers reach these services from this network: from one without a way
// out that is its gateway.
Address serviceAddressOf(const Network& network);
// Those of all networks, and the common one.
std::set<Address> serviceAddresses(const NetworkDirectory& networks);

}  // namespace overlay
