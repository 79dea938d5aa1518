// What has to change for tunnels to be as they should.

#include "overlay/kernel/tunnel.h"

#include <criterion/criterion.h>

#include "test/overlay/network_stage.h"

using namespace overlay;
using test::address;

namespace {

Tunnel tunnel(std::initializer_list<const char*> containers, const char* host = "10.0.0.2") {
  Tunnel made;
  made.bridge = "br";
  made.vni = 7;
  for (const char* each : containers) {
    made.hosts[macOf(address(each))] = address(host);
    made.answers[address(each)] = macOf(address(each));
  }
  return made;
}

}  // namespace

Test(tunnel, who_has_the_address_knows_the_mac) {
  cr_expect_eq(textOf(macOf(address("10.192.0.5"))), "02:42:0a:c0:00:05");
}

Test(tunnel, only_what_differs_changes) {
  Tunnels present = {{"a", tunnel({"10.1.0.2", "10.1.0.3"})}, {"old", tunnel({"10.1.0.2"})}};
  cr_expect(changesBetween(present, present).none());
  Tunnels wanted = {{"a", tunnel({"10.1.0.3", "10.1.0.4"})}, {"new", tunnel({"10.1.0.2"})}};
  TunnelChanges changes = changesBetween(present, wanted);
  cr_expect(changes.removed == std::vector<std::string>{"old"});
  cr_expect(changes.made.size() == 1 && changes.made.contains("new"));
  cr_assert_eq(changes.lostHosts.size(), 1);
  cr_expect(changes.lostHosts[0].mac == macOf(address("10.1.0.2")));
  cr_expect_eq(changes.lostAnswers.size(), 1);
  cr_expect_eq(changes.hosts.size(), 2);
  cr_expect_eq(changes.answers.size(), 2);
}

Test(tunnel, a_container_that_moved_is_never_nowhere) {
  Tunnels present = {{"a", tunnel({"10.1.0.2"}, "10.0.0.2")}};
  Tunnels wanted = {{"a", tunnel({"10.1.0.2"}, "10.0.0.3")}};
  TunnelChanges changes = changesBetween(present, wanted);
  cr_expect(changes.lostHosts.empty() && changes.answers.empty());
  cr_assert_eq(changes.hosts.size(), 1);
  cr_expect(changes.hosts[0].address == address("10.0.0.3"));
}

// As long as not all is known.
Test(tunnel, what_is_there_can_be_left) {
  Tunnels present = {{"a", tunnel({"10.1.0.2"})}, {"b", tunnel({"10.1.0.2"})}, {"c", {}}};
  Tunnels wanted = {{"a", tunnel({"10.1.0.3"})}, {"b", tunnel({"10.1.0.3"})}, {"d", {}}};
  wanted["b"].mtu = 1400;
  TunnelChanges changes = withoutLosses(changesBetween(present, wanted));
  cr_expect(changes.removed.empty() && changes.lostHosts.empty() && changes.lostAnswers.empty());
  cr_expect(changes.made.size() == 1 && changes.made.contains("d"));
  cr_expect(changes.hosts.size() == 1 && changes.hosts[0].device == "a");
}

Test(tunnel, one_that_is_not_as_it_should_is_made_anew_with_all_its_entries) {
  Tunnels present = {{"a", tunnel({"10.1.0.2"})}};
  Tunnels wanted = present;
  wanted["a"].mtu = 1400;
  TunnelChanges changes = changesBetween(present, wanted);
  cr_expect(changes.removed.size() == 1 && changes.made.size() == 1);
  cr_expect(changes.hosts.size() == 1 && changes.lostHosts.empty());
}
