// Whose questions are brought to us by a rule, in a real kernel. Needs root.

#include "dns/late_joiners.h"

#include <criterion/criterion.h>
#include <sched.h>

#include "base/command.h"
#include "overlay/kernel/nftables.h"
#include "test/overlay/network_stage.h"

using dns::LateJoiners;
using test::address;

Test(late_joiners, are_asked_for_what_they_ask_the_servers_of_the_host) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  const LateJoiners::Containers containers{{address("172.17.0.2"), "id"}};
  overlay::RuleTables done;
  overlay::putTables({LateJoiners::rules(containers, {"192.0.2.53", "2001:db8::53", "?"})}, done);
  std::string rules = base::runCommand({"nft", "list", "table", "ip", "drover_names"}).out;
  for (const char* each : {"172.17.0.2 . 192.0.2.53 timeout 30s", "udp dport 53 dnat to",
                           "tcp dport 53 dnat to 169.254.169.250:7950"})
    cr_expect(rules.find(each) != rules.npos, "%s", rules.c_str());
  overlay::putTables({LateJoiners::rules({}, {"192.0.2.53"})}, done);
  cr_expect(overlay::presentTables().empty());
}
