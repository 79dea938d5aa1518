// Which address a node takes when its interface changes.

#include "cluster/agent/address_following.h"

#include <criterion/criterion.h>

namespace {

using cluster::HostAddress;

cluster::Endpoint endpointAt(const std::string& host, uint16_t port = 0) {
  return cluster::Endpoint::parse(host, port).value_or(cluster::Endpoint());
}

HostAddress onEth0(const std::string& host, int prefix = 24) {
  return {"eth0", endpointAt(host), prefix};
}

// The node is restarted between the steps.
cluster::FollowedAddresses afterSteps(const std::string& advertised,
                                      const std::vector<std::vector<HostAddress>>& steps,
                                      const std::string& listen = "0.0.0.0") {
  cluster::FollowedAddresses state{{endpointAt(listen, 2377), endpointAt(advertised, 2377), ""},
                                   ""};
  for (const std::vector<HostAddress>& host : steps)
    state = followInterfaces(
        cluster::decodeNodeAddresses(encode(state.addresses)).value_or(cluster::NodeAddresses()),
        host);
  return state;
}

std::string advertisedAfter(const std::string& advertised,
                            const std::vector<std::vector<HostAddress>>& steps) {
  return afterSteps(advertised, steps).addresses.advertise.host();
}

}  // namespace

Test(address_following, a_new_lease_is_followed_also_after_a_time_without_an_address) {
  const HostAddress old = onEth0("192.168.1.5"), next = onEth0("10.1.1.9");
  cr_expect_eq(advertisedAfter("192.168.1.5", {{old}, {next}}), "10.1.1.9");
  cr_expect_neq(afterSteps("192.168.1.5", {{old}, {}}).error.find("192.168.1.5"),
                std::string::npos);
  const cluster::FollowedAddresses later = afterSteps("192.168.1.5", {{old}, {}, {next}});
  cr_expect_eq(later.addresses.advertise.text(), "10.1.1.9:2377");
  cr_expect_eq(later.error, "");
}

Test(address_following, the_node_goes_back_to_an_address_that_returns) {
  const HostAddress own = onEth0("192.168.1.5"), fallback = onEth0("192.168.100.10");
  cr_expect_eq(advertisedAfter("192.168.1.5", {{own}, {fallback}, {fallback}, {fallback, own}}),
               "192.168.1.5");
  const HostAddress next = onEth0("192.168.1.33"), elsewhere{"br9", own.ip, 24};
  for (const std::vector<HostAddress>& last :
       {std::vector{next}, std::vector{next, fallback}, std::vector{next, elsewhere}})
    cr_expect_eq(
        advertisedAfter("192.168.1.5", {{own}, {fallback}, {fallback, next}, {next}, last}),
        "192.168.1.33");
  const HostAddress floating = onEth0("192.168.1.200");
  const cluster::FollowedAddresses back =
      afterSteps("192.168.1.5", {{own, floating}, {floating}, {floating, own}, {floating, own}});
  cr_expect(back.addresses.advertise.host() == "192.168.1.5" && back.addresses.replaced.empty());
}

Test(address_following, a_second_address_is_taken_only_in_the_same_subnet) {
  const HostAddress old = onEth0("203.0.113.5"), inner = onEth0("10.10.0.5"),
                    near = onEth0("203.0.113.6");
  cr_expect_eq(advertisedAfter("203.0.113.5", {{old, inner}, {inner}, {inner}}), "203.0.113.5");
  cr_expect_neq(afterSteps("203.0.113.5", {{old, inner}, {inner}}).error.find("10.10.0.5"),
                std::string::npos);
  cr_expect_eq(advertisedAfter("203.0.113.5", {{old, inner, near}, {inner, near}}), "203.0.113.6");
}

Test(address_following, other_interfaces_and_families_and_a_router_s_address_are_left_alone) {
  const HostAddress old = onEth0("192.168.1.5"), other{"eth1", endpointAt("192.168.1.6"), 24};
  cr_expect_eq(advertisedAfter("192.168.1.5", {{old}, {other, onEth0("2001:db8::5", 64)}}),
               "192.168.1.5");
  const cluster::FollowedAddresses behindNat =
      afterSteps("203.0.113.5", {{old}, {onEth0("192.168.1.9")}});
  cr_expect_eq(behindNat.addresses.advertise.host(), "203.0.113.5");
  cr_expect_eq(behindNat.error, "");
}

Test(address_following, a_new_ipv6_prefix_is_followed_once_the_old_one_is_deprecated) {
  const HostAddress old = onEth0("2001:db8:1::5", 64), next = onEth0("2001:db8:2::5", 64);
  HostAddress deprecated = old, temporary = onEth0("2001:db8:1::abcd", 64);
  deprecated.isDeprecated = temporary.isTemporary = true;
  cr_expect_eq(advertisedAfter("2001:db8:1::5", {{old}, {old, next}}), "2001:db8:1::5");
  cr_expect_eq(advertisedAfter("2001:db8:1::5", {{old, next}, {deprecated, temporary, next}}),
               "2001:db8:2::5");
}

Test(address_following, the_listener_follows_too) {
  const auto moved =
      afterSteps("10.0.0.1", {{onEth0("10.0.0.1")}, {onEth0("10.0.0.2")}}, "10.0.0.1");
  cr_expect_eq(moved.addresses.listen.text(), "10.0.0.2:2377");
}
