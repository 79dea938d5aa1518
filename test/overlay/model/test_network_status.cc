// The members are those of SubnetStatus in the specification of API 1.52.

#include "overlay/model/network_status.h"

#include <criterion/criterion.h>

Test(network_status, reserved_and_assigned_addresses_are_in_use) {
  const overlay::Subnet subnet = overlay::Subnet::parse("10.0.0.0/24").value_or(overlay::Subnet());
  overlay::Network network;
  network.pools.push_back({subnet, subnet.at(1), overlay::Subnet::parse("10.0.0.128/25"), {}});
  // The network, gateway and broadcast addresses count too. Two of the five are in the range.
  cr_expect_eq(overlay::networkStatus(network, {subnet.at(9), subnet.at(130)}),
               R"({"IPAM":{"Subnets":{"10.0.0.0/24":{"IPsInUse":5,"DynamicIPsAvailable":126}}}})");
}
