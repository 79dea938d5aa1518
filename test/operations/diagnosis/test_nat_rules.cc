// The networks whose NAT rule is missing. The rules are as iptables 1.8.9 lists Engine 28's.

#include "operations/diagnosis/nat_rules.h"

#include <criterion/criterion.h>

namespace {

size_t countWithoutNat(const std::string& members, const std::string& rules) {
  return diagnosis::networksWithoutNat(
             R"([{"Name": "shop", "Id": "1", "Driver": "bridge", "IPAM": {"Config":
      [{"Subnet": "172.18.0.0/16"}, {"Subnet": "fd00::/64"}]})" +
                 members + "}]",
             rules)
      .size();
}

}  // namespace

Test(nat_rules, a_network_needs_the_rule_for_its_own_subnet_and_bridge) {
  const std::string other =
      "-N DOCKER\n-A POSTROUTING -s 172.17.0.0/16 ! -o docker0 -j MASQUERADE\n";
  const std::string own = other + "-A POSTROUTING -s 172.18.0.0/16 ! -o br-1 -j ";
  cr_expect_eq(countWithoutNat("", other), 1);
  cr_expect_eq(countWithoutNat(R"(, "Options": {"com.docker.network.bridge.name": "drv-b2"})",
                               own + "MASQUERADE\n"),
               1);
  cr_expect_eq(countWithoutNat("", own + "MASQUERADE\n"), 0);
  cr_expect_eq(countWithoutNat("", own + "SNAT --to-source 192.0.2.1\n"), 0);
}

Test(nat_rules, nothing_is_missing_where_the_engine_writes_no_rule) {
  cr_expect_eq(countWithoutNat("", "-P POSTROUTING ACCEPT\n"), 0);
  for (const char* each :
       {R"(, "Internal": true)",
        R"(, "Options": {"com.docker.network.bridge.enable_ip_masquerade": "False"})",
        R"(, "Options": {"com.docker.network.bridge.gateway_mode_ipv4": "routed"})"})
    cr_expect_eq(countWithoutNat(each, "-N DOCKER\n"), 0, "%s", each);
  for (const char* each : {"", "{}", "[1, {}]"})
    cr_expect(diagnosis::networksWithoutNat(each, "-N DOCKER\n").empty());
}
