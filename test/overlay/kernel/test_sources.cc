// Who may send from which address, as nft reads it. Needs root.

#include "overlay/kernel/sources.h"

#include <criterion/criterion.h>
#include <sched.h>

#include "base/command.h"
#include "overlay/kernel/nftables.h"
#include "test/overlay/network_stage.h"

using namespace overlay;
using test::address;

// Two halves of a cluster may have made them without hearing of each other.
Test(sources, subnets_inside_each_other_are_no_fault) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  NetworkDirectory::All networks;
  for (const char* each : {"10.5.1.0/24", "10.5.0.0/16", "10.4.0.0/16", "fd00:5::/64"}) {
    Network& network = networks[each];
    network.pools.push_back({*Subnet::parse(each), {}, std::nullopt, {}});
  }
  RuleTable table = sourceRules(networks, {{address("10.5.1.2"), {2, 66, 10, 5, 1, 2}}});
  cr_expect(table.elements["subnets"] == (std::set<std::string>{"10.4.0.0/16", "10.5.0.0/16"}));
  RuleTables done;
  putTables({table}, done);
  std::string rules = base::runCommand({"nft", "list", "table", "bridge", "drover"}).out;
  cr_expect(rules.find("02:42:0a:05:01:02 . 10.5.1.2") != rules.npos, "%s", rules.c_str());
}
