// A network as an object of the cluster, and as clients see it.

#include "overlay/model/network.h"

#include <criterion/criterion.h>

#include "base/json.h"
#include "test/overlay/network_stage.h"

using namespace overlay;
using namespace test;

Test(network, goes_round) {
  Network network = smallNetwork();
  network.ipv6 = network.internal = network.attachable = true;
  network.labels = {{"a", "b"}, {"c", ""}};
  network.options = {{"com.docker.network.driver.mtu", "1200"}};
  network.ipamOptions = {{"x", "y"}};
  network.pools[0].range = subnet("10.1.0.128/25");
  network.pools[0].auxiliary = {{"router", address("10.1.0.9")}};
  network.pools.push_back({subnet("fd00::/64"), address("fd00::1"), std::nullopt, {}});
  network.blocks.emplace(12, node('b'));
  network.fixed = {{address("10.1.0.77"), node('b')}, {address("fd00::77"), node('a')}};
  network.virtualIps = {{"web", address("10.1.0.254")}};
  network.hostIps = {{node('a'), address("10.1.0.253")}};
  std::optional<Network> again = decodeNetwork(network.id, encode(network));
  cr_assert(again);
  cr_expect(*again == network, "%s", encode(*again).c_str());
}

Test(network, what_makes_no_sense_is_none) {
  Network network = smallNetwork();
  std::string good = encode(network);
  cr_assert(decodeNetwork(network.id, good));
  cr_expect_not(decodeNetwork("1", good));
  for (std::string_view bad : {"", "[]", "{}", "{\"Name\":\"app\"}"})
    cr_expect_not(decodeNetwork(network.id, bad), "%s", std::string(bad).c_str());
  const struct {
    const char *from, *to;
  } changes[] = {{"\"vni\":8388609", "\"vni\":0"},
                 {"\"vni\":8388609", "\"vni\":99999999"},
                 {"\"mtu\":1370", "\"mtu\":70000"},
                 {"10.1.0.0/24", "10.1.0.0/99"},
                 {"\"Gateway\":\"10.1.0.1\"", "\"Gateway\":\"10.2.0.1\""},
                 {"{\"0\":", "{\"x\":"},
                 {"\"blockBits\":4", "\"blockBits\":77"}};
  for (const auto& each : changes) {
    std::string bad = good;
    size_t at = bad.find(each.from);
    cr_assert_neq(at, bad.npos, "%s", each.from);
    bad.replace(at, std::string_view(each.from).size(), each.to);
    cr_expect_not(decodeNetwork(network.id, bad), "%s", each.to);
  }
}

Test(network, addresses_are_those_of_whose_block_they_are_in) {
  Network network = smallNetwork();
  network.blocks.emplace(2, node('b'));
  network.pools.push_back({subnet("fd00::/64"), address("fd00::1"), std::nullopt, {}});
  network.fixed = {{address("10.1.0.40"), node('a')}};
  const struct {
    const char* address;
    char owner;  // 0: nobody
  } cases[] = {{"10.1.0.5", 'a'},  {"10.1.0.15", 'a'}, {"10.1.0.16", 0},
               {"10.1.0.33", 'b'}, {"10.1.0.40", 'a'}, {"10.2.0.5", 0},
               {"fd00::5", 'a'},   {"fd00::21", 'b'},  {"fd00::1:0:0:5", 0}};
  for (const auto& each : cases) {
    std::optional<cluster::NodeId> owner = network.ownerOf(address(each.address));
    bool isRight = each.owner ? owner == node(each.owner) : !owner;
    cr_expect(isRight, "%s", each.address);
  }
}

Test(network, is_shown_as_it_was_asked_for) {
  Network network = smallNetwork();
  const rapidjson::Document json = base::parseJson(shown(network, "{\"c1\":{}}"));
  cr_expect_eq(base::text(json, "Id"), network.id);
  cr_expect_eq(base::text(json, "Driver"), "bridge");
  const rapidjson::Value& pool = json["IPAM"]["Config"][0];
  cr_expect_eq(base::text(pool, "Subnet"), "10.1.0.0/24");
  cr_expect_not(base::member(pool, "IPRange"), "blocks are ours");
  cr_expect(base::member(json["Containers"], "c1"));
  cr_expect(json["Labels"].ObjectEmpty() && json["Options"].ObjectEmpty());
}

// Every host takes in what is sent to them.
Test(network, virtual_addresses_are_within_their_subnet) {
  for (const char* bad : {"10.9.0.5", "10.1.0.1", "fd00::5"}) {
    Network network = smallNetwork();
    network.hostIps = {{node('a'), address("10.1.0.253")}};
    network.virtualIps = {{"web", address(bad)}};
    cr_expect_not(decodeNetwork(network.id, encode(network)), "%s", bad);
    network.virtualIps.clear();
    cr_expect(decodeNetwork(network.id, encode(network)));
    network.hostIps = {{node('a'), address(bad)}};
    cr_expect_not(decodeNetwork(network.id, encode(network)), "%s", bad);
  }
}
