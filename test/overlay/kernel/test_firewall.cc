// Our table of rules, as nft reads it.

#include "overlay/kernel/firewall.h"

#include <criterion/criterion.h>
#include <sched.h>

#include "base/command.h"
#include "overlay/kernel/environment_rules.h"
#include "overlay/model/service_address.h"
#include "test/overlay/network_stage.h"

using namespace overlay;
using test::address;

namespace {

void apply(const std::string& rules) {
  base::CommandResult nft = base::runCommand({"nft", "-f", "-"}, rules);
  cr_expect_eq(nft.status, 0, "%s", nft.err.c_str());
}

std::string tables() {
  return base::runCommand({"nft", "list", "tables"}).out;
}

}  // namespace

Test(firewall, rules_are_put_in_the_place_of_those_before) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  const FirewallPorts ports{2377, 7946, 7949, 7947, 7948};
  apply("table inet others {}");
  for (const std::set<Address>& hosts :
       {std::set<Address>{}, {address("10.0.0.1")}, {address("10.0.0.1"), address("fd00::1")}}) {
    apply(replacementBy(firewallRules({ports, hosts, {}, {serviceAddress}, {}})));
    apply(replacementBy(firewallRules({ports,
                                       hosts,
                                       {{80, 443}, {53}},
                                       {serviceAddress, address("10.1.0.1")},
                                       {"drv-b0123456789", "mine"}})));
  }
  std::string rules = base::runCommand({"nft", "list", "table", "inet", "drover"}).out;
  cr_expect_neq(rules.find("udp dport 7947 oifname != \"drv-wg\""), rules.npos, "%s",
                rules.c_str());
  cr_expect_eq(rules.find("chain input"), rules.rfind("chain input"));
  apply("delete table inet drover");
  cr_expect_eq(tables(), "table inet others\n");
}

// The engine lists a build step under the ID of its sandbox, which has 25 characters.
Test(firewall, only_containers_of_the_default_bridge_reach_the_metadata_server_during_a_build) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  const BuildBridge bridge = buildBridgeOf(
      R"({"Options":{"com.docker.network.bridge.name":"own0"},"Containers":{")" +
      std::string(64, 'a') + R"(":{"IPv4Address":"172.17.0.2/16","IPv6Address":"fd00::2/64"},")" +
      std::string(25, 'b') + R"(":{"IPv4Address":"172.17.0.3/16","IPv6Address":""}}})");
  const BuildBridge expected{"own0", {address("172.17.0.2"), address("fd00::2")}};
  cr_expect(bridge == expected);
  cr_expect_eq(previewRules({}, {}), "");
  apply(replacementBy({"inet drover", previewRules({"drv-b0123456789"}, bridge), {}}));
  const std::string rules = base::runCommand({"nft", "list", "table", "inet", "drover"}).out;
  cr_expect_lt(rules.find("iifname \"drv-b0123456789\""), rules.find("ip saddr 172.17.0.2 return"));
  cr_expect_lt(rules.find("ip6 saddr fd00::2 return"), rules.find("iifname \"own0\""));
  cr_expect_neq(rules.find("iifname \"own0\""), rules.npos, "%s", rules.c_str());
}
