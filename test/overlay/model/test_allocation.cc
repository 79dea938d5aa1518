// Who gets which subnets, blocks and addresses.

#include "overlay/model/allocation.h"

#include <criterion/criterion.h>

#include <set>

#include "test/overlay/network_stage.h"

using namespace overlay;
using namespace test;

Test(allocation, subnets_overlap_with_none_that_is_taken) {
  const struct {
    std::vector<Subnet> taken;
    const char* free;
  } cases[] = {
      {{}, "10.0.0.0/22"},
      {{subnet("10.0.0.0/22")}, "10.0.4.0/22"},
      {{subnet("10.0.4.0/22")}, "10.0.0.0/22"},
      {{subnet("10.0.1.7/32"), subnet("10.0.0.0/22"), subnet("10.0.4.0/24")}, "10.0.8.0/22"},
      {{subnet("10.0.0.0/17")}, "10.0.128.0/22"},
      {{subnet("192.168.0.0/16"), subnet("fd00::/8")}, "10.0.0.0/22"},
      {{subnet("10.0.0.0/16")}, "-"},
      {{subnet("0.0.0.0/1")}, "-"},
  };
  for (const auto& each : cases) {
    std::optional<Subnet> free = freeSubnet(subnet("10.0.0.0/16"), 22, each.taken);
    cr_expect_eq(free ? free->text() : "-", each.free, "%s", each.free);
  }
  cr_expect_not(freeSubnet(subnet("10.0.0.0/16"), 8, {}));
}

Test(allocation, thousands_of_networks_have_subnets_of_their_own) {
  std::vector<Subnet> taken;
  for (int i = 0; i < 2000; i++) {
    std::optional<Subnet> free = freeSubnet(subnet("10.192.0.0/10"), 22, taken);
    cr_assert(free);
    taken.push_back(*free);
  }
  std::set<std::string> different;
  for (const Subnet& each : taken) different.insert(each.text());
  cr_expect_eq(different.size(), 2000);
}

Test(allocation, blocks_are_as_large_as_the_nodes_allow) {
  cr_expect_eq(blockBitsFor(subnet("10.0.0.0/22"), 3), 5);
  cr_expect_eq(blockBitsFor(subnet("10.0.0.0/22"), 100), 2);
  cr_expect_eq(blockBitsFor(subnet("10.0.0.0/16"), 3), 8);
  cr_expect_eq(blockBitsFor(subnet("10.0.0.0/28"), 3), 1);
  cr_expect_eq(blockBitsFor(subnet("10.0.0.0/29"), 100), 0);
  cr_expect_eq(blockBitsFor(subnet("fd00::/64"), 3), 8);
}

// All nodes take what they can, and nobody gets what another has.
Test(allocation, every_address_is_given_once_and_none_is_left) {
  Network network = smallNetwork();
  network.blocks.clear();
  network.pools[0].auxiliary = {{"printer", address("10.1.0.99")}};
  network.fixed = {{address("10.1.0.50"), node('z')}};
  std::set<uint64_t> taken;
  std::function<bool(uint64_t)> isTaken = [&](uint64_t place) { return taken.contains(place); };
  for (int turn = 0;; turn++) {
    cluster::NodeId taker = node(turn % 2 ? 'a' : 'b');
    std::optional<uint64_t> place = freePlace(network, taker, isTaken);
    if (!place) {
      std::optional<uint32_t> block = freeBlock(network);
      if (!block) break;
      cr_assert(network.blocks.emplace(*block, taker).second);
      continue;
    }
    cr_assert(taken.insert(*place).second);
    cr_assert(network.ownerOf(network.pools[0].subnet.at(*place)) == taker);
  }
  // But for the network's own, the gateway, the broadcast's, the printer's and the one asked for;
  // and one node may have some left when the other finds no block.
  for (uint64_t kept : {0, 1, 255, 99, 50}) cr_expect_not(taken.contains(kept));
  cr_expect_geq(taken.size(), 251 - 16);
}

Test(allocation, containers_get_addresses_of_the_range_that_is_asked_for) {
  Network network = smallNetwork();
  network.blocks.clear();
  network.pools[0].range = subnet("10.1.0.64/28");
  cr_expect_eq(freeBlock(network).value_or(99), 4);
  network.blocks.emplace(4, node('a'));
  cr_expect_not(freeBlock(network));
  std::function<bool(uint64_t)> none = [](uint64_t) { return false; };
  cr_expect_eq(freePlace(network, node('a'), none).value_or(0), 64);
  cr_expect_not(freePlace(network, node('b'), none));
}

Test(allocation, a_block_of_a_removed_node_is_assigned_when_none_is_free) {
  Network network = smallNetwork();
  network.pools[0].range = subnet("10.1.0.64/26");  // blocks 4 to 7
  network.blocks = {{4, node('a')}, {5, node('x')}, {6, node('b')}};
  network.fixed = {{address("10.1.0.80"), node('a')}};
  const auto wasRemoved = [](const cluster::NodeId& id) { return id == node('x'); };

  cr_expect(assignBlock(network, node('c'), wasRemoved));
  cr_expect(network.blocks.at(7) == node('c'));
  cr_expect(assignBlock(network, node('d'), wasRemoved));
  cr_expect(network.blocks.at(5) == node('d'));
  cr_expect_eq(freePlace(network, node('d'), [](uint64_t) { return false; }).value_or(0), 81,
               "an address that another node requested stays with that node");

  const auto before = network.blocks;
  cr_expect_not(assignBlock(network, node('e'), wasRemoved));
  cr_expect(network.blocks == before);
}

Test(allocation, services_and_hosts_have_virtual_addresses_as_long_as_they_are_there) {
  Network network = smallNetwork();
  const std::set<cluster::NodeId> nodes{node('a'), node('b')};
  network.fixed = {{address("10.1.0.254"), node('a')}};
  cr_expect(giveVirtualIps(network, {"web", "db"}, nodes));
  cr_expect(network.hostIps.at(node('a')) == address("10.1.0.253"));
  cr_expect(network.virtualIps.at("db") == address("10.1.0.251"));
  cr_expect(network.isVirtual(address("10.1.0.250")) && !network.isVirtual(address("10.1.0.249")));
  cr_expect_not(giveVirtualIps(network, {"web", "db"}, nodes));
  // What others keep is not given to who comes, nor changed.
  cr_expect(giveVirtualIps(network, {"web", "new"}, {node('a'), node('c')}));
  cr_expect(network.virtualIps.at("web") == address("10.1.0.250"));
  cr_expect(network.virtualIps.at("new") != network.hostIps.at(node('c')));
  cr_expect(giveVirtualIps(network, {}, nodes));
  cr_expect(network.hostIps.size() == 1 && network.virtualIps.empty(), "who is there keeps it");
  cr_expect(giveVirtualIps(network, {}, {}));
  cr_expect(network.hostIps.empty());
}

Test(allocation, hosts_have_an_address_where_there_are_many) {
  Network network = smallNetwork();
  cr_expect(giveHostIp(network, node('a')) && giveHostIp(network, node('b')));
  cr_expect_not(giveHostIp(network, node('a')));
  cr_expect(network.hostIps.at(node('b')) == address("10.1.0.253"));
  cr_expect_not(network.isVirtual(address("10.1.0.253")), "a container may ask for it");
  network.pools[0].subnet = subnet("10.1.0.0/25");
  network.hostIps.clear();
  cr_expect_not(giveHostIp(network, node('a')));
}

Test(allocation, blocks_with_virtual_addresses_are_no_nodes) {
  Network network = smallNetwork();
  std::set<std::string> services;
  for (int i = 0; i < 300; i++) services.insert(std::to_string(i));
  cr_expect(giveVirtualIps(network, services, {node('a')}));
  // But for the first block, and for the broadcast's address.
  cr_expect_eq(network.virtualIps.size(), 256 - 16 - 1 - 1);
  cr_expect_not(freeBlock(network));
  cr_expect_not(giveVirtualIps(network, services, {node('a')}));
}
