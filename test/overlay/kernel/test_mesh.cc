// Keys, addresses and the configuration of the encrypted mesh.

#include "overlay/kernel/mesh.h"

#include <criterion/criterion.h>

#include "base/command.h"
#include "test/overlay/network_stage.h"

using namespace overlay;
using namespace test;

Test(mesh, keys_are_as_wg_makes_them) {
  for (int i = 0; i < 5; i++) {
    cluster::Secret key = makeMeshKey();
    base::CommandResult wg = base::runCommand({"wg", "pubkey"}, key.reveal());
    cr_assert_eq(wg.status, 0, "%s", wg.err.c_str());
    cr_expect_eq(publicKeyOf(key) + "\n", wg.out);
  }
  cr_expect_throw(publicKeyOf(cluster::Secret("x")), std::runtime_error);
}

Test(mesh, nodes_have_addresses_of_their_own_in_one_subnet) {
  Address a = meshAddress("one", node('a')), b = meshAddress("one", node('b'));
  Subnet subnet{a, meshPrefix};
  subnet = *Subnet::parse(subnet.text());
  cr_expect(a == meshAddress("one", node('a')) && !(a == b) && subnet.contains(b));
  cr_expect_not(subnet.contains(meshAddress("two", node('a'))));
  cr_expect(a.text().starts_with("fd"), "%s", a.text().c_str());
}

Test(mesh, who_finds_an_address_taken_has_another) {
  Address first = meshAddressV4("one", node('a'), 0);
  cr_expect(first == meshAddressV4("one", node('a'), 0) && meshSubnetV4.contains(first));
  cr_expect_not(first == meshAddressV4("one", node('a'), 1));
  cr_expect_not(first == meshAddressV4("one", node('b'), 0));
}

Test(mesh, packets_fit_into_each_other) {
  cr_expect_eq(containerMtu(1500, true, false), 1370);
  cr_expect_eq(containerMtu(1500, true, true), 1350);
  cr_expect_eq(containerMtu(1500, false, false), 1450);
  cr_expect_eq(containerMtu(1500, false, true), 1430);
  cr_expect_eq(containerMtu(10, true, false), 0);
}

Test(mesh, facts_go_round_and_nonsense_does_not) {
  MeshFacts facts{publicKeyOf(makeMeshKey()),       publicKeyOf(makeMeshKey()), 7949, 1500,
                  {{subnet("10.0.0.0/8"), "eth0"}}, address("169.254.200.1")};
  std::optional<MeshFacts> again = decodeMeshFacts(encode(facts));
  cr_expect(again && *again == facts);
  for (const char* bad :
       {"", "{}", R"({"publicKey":"x","port":1,"mtu":1500})", R"({"port":70000,"mtu":1500})",
        R"({"port":1,"mtu":1500,"addressV4":"x"})",
        R"({"port":1,"mtu":1500,"addressV4":"10.0.0.1"})", R"({"port":1,"mtu":0})",
        R"({"port":1,"mtu":1500,"routes":{"x":"eth0"}})",
        // A line's end would be a line of wg's configuration.
        R"({"publicKey":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\n=","port":1,"mtu":1500})"})
    cr_expect_not(decodeMeshFacts(bad), "%s", bad);
}

Test(mesh, a_dump_tells_of_peers) {
  const std::string key = publicKeyOf(makeMeshKey());
  MeshState state = readMeshDump(
      "secret\tpublic\t7949\toff\n" + key +
      "\t(none)\t10.0.0.2:7949\tfd00::2/128,169.254.200.2/32\t1700000000\t148\t92\t25\n" +
      "broken line\n\n\t\t\n");
  cr_expect(state.publicKey == "public" && state.port == 7949);
  cr_assert_eq(state.peers.size(), 1);
  const MeshPeerState& peer = state.peers.at(key);
  cr_expect(peer.endpoint == "10.0.0.2:7949" && peer.handshake == 1700000000 &&
            peer.received == 148 && peer.sent == 92);
  const std::set<Subnet> both{test::subnet("fd00::2/128"), test::subnet("169.254.200.2/32")};
  cr_expect(peer.addresses == both);
  cr_expect(readMeshDump("").peers.empty());
}

Test(mesh, a_device_is_told_what_it_does_not_have) {
  cluster::Secret key = makeMeshKey();
  const std::string own(key.reveal()), one = publicKeyOf(makeMeshKey()),
                                       two = publicKeyOf(makeMeshKey());
  const MeshPeer first{
      one, "10.0.0.2:7949", {test::subnet("fd00::2/128"), test::subnet("169.254.200.2/32")}};
  const MeshPeer second{two, "10.0.0.3:7949", {}};
  MeshChange whole = changeBetween({}, {own, 7949, {first, second}});
  cr_expect(whole.lost.empty());
  cr_expect_eq(whole.config, "[Interface]\nPrivateKey = " + own +
                                 "\nListenPort = 7949\n[Peer]\nPublicKey = " + one +
                                 "\nEndpoint = 10.0.0.2:7949\nAllowedIPs = 169.254.200.2/32\n"
                                 "AllowedIPs = fd00::2/128\nPersistentKeepalive = 25\n"
                                 "[Peer]\nPublicKey = " +
                                 two + "\nEndpoint = 10.0.0.3:7949\nPersistentKeepalive = 25\n");

  MeshState present{publicKeyOf(key), 7949, {}};
  present.peers[one] = {0, 0, 0, first.endpoint, first.addresses};
  MeshChange none = changeBetween(present, {own, 7949, {first}});
  cr_expect(none.lost.empty() && none.config.empty(), "%s", none.config.c_str());
  MeshChange replaced = changeBetween(present, {own, 7949, {second}});
  cr_expect_eq(replaced.lost, std::vector{one});
  cr_expect(replaced.config.starts_with("[Peer]\nPublicKey = " + two));
  MeshPeer moved = first;
  moved.endpoint = "10.0.0.4:7949";
  cr_expect(changeBetween(present, {own, 7949, {moved}}).config.starts_with("[Peer]"));
  cr_expect_eq(changeBetween(present, {own, 7950, {first}}).config,
               "[Interface]\nListenPort = 7950\n");
}
