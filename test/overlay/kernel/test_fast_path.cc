// What goes between containers of two hosts past the firewall, in a real kernel. Needs root.

#include "overlay/kernel/fast_path.h"

#include <criterion/criterion.h>
#include <net/if.h>
#include <sched.h>

#include "base/command.h"
#include "test/overlay/network_stage.h"

using namespace overlay;
using test::address;

namespace {

const Mac here{2, 66, 10, 1, 0, 2}, elsewhere{2, 66, 10, 1, 0, 3};

Tunnels tunnelTo(std::set<Mac> containers) {
  Tunnel tunnel;
  tunnel.bridge = "br0";
  tunnel.containers = std::move(containers);
  return {{"drv-v1", tunnel}};
}

std::string tablesLeft() {
  return base::runCommand({"nft", "list", "tables"}).out;
}

}  // namespace

Test(fast_path, is_there_while_a_network_has_containers_here_and_elsewhere) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  for (const char* each : {"br0", "drv-v1", "port1", "port2"})  // of any type
    base::runOrThrow({"ip", "link", "add", each, "type", "bridge"});
  const BridgePorts ports{{"port1", {"br0", {here}}}, {"port2", {"other", {elsewhere}}}};
  const std::map<Address, Mac> addresses{{address("10.1.0.2"), here}, {address("fd00::2"), here}};
  std::string rules = fastPathRules(tunnelTo({elsewhere}), ports, addresses, ::if_nametoindex);
  cr_expect(rules.find("port2") == rules.npos, "it is at another bridge");
  for (int i = 0; i < 2; i++) base::runOrThrow({"nft", "-f", "-"}, rules);
  cr_expect_eq(tablesLeft(), "table netdev drover\n");
  base::runOrThrow({"nft", "-f", "-"},
                   fastPathRules(tunnelTo({}), ports, addresses, ::if_nametoindex));
  cr_expect(tablesLeft().empty(), "there is nobody elsewhere");
}
