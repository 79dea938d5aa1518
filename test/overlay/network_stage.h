#pragma once

// A network of the cluster for tests.

#include <string>

#include "overlay/model/network.h"
#include "test/node_id.h"

namespace test {

inline overlay::Subnet subnet(const char* text) {
  return *overlay::Subnet::parse(text);
}

inline overlay::Address address(const char* text) {
  return *overlay::Address::parse(text);
}

// A /24 with blocks of 16 addresses, of which node a has the first.
inline overlay::Network smallNetwork() {
  overlay::Network network;
  network.id = std::string(63, '0') + "1";
  network.name = "app";
  network.created = "2026-01-02T03:04:05.000000006Z";
  network.maker = node('a');
  network.vni = 0x800001;
  network.mtu = 1370;
  network.blockBits = 4;
  network.pools.push_back({subnet("10.1.0.0/24"), address("10.1.0.1"), std::nullopt, {}});
  network.blocks.emplace(0, node('a'));
  return network;
}

}  // namespace test
