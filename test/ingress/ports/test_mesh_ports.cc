// Ports by which other hosts reach containers, and the records that tell of them.

#include "ingress/ports/mesh_ports.h"

#include <criterion/criterion.h>

#include "ingress/ports/exposure.h"
#include "test/overlay/network_stage.h"

using namespace ingress;
using test::address;

Test(mesh_ports, each_port_has_a_number_of_its_own) {
  MeshPortTable table;
  auto free = [](uint16_t) { return false; };
  MeshPortTable::Numbers one = table.set("a", address("10.0.0.2"), {80, 81}, free);
  MeshPortTable::Numbers other = table.set("b", address("10.0.0.3"), {80}, free);
  cr_expect(one.size() == 2 && other.size() == 1 && table.all().size() == 3);
  cr_expect(table.all().at(one[80]) == (MeshTarget{address("10.0.0.2"), 80}));
  // The same again, as after a restart, unless a container publishes it.
  cr_expect(table.set("a", address("10.0.0.4"), {80, 81}, free) == one);
  uint16_t taken = one[80];
  one = table.set("a", address("10.0.0.4"), {80}, [&](uint16_t each) { return each == taken; });
  cr_expect(one[80] != taken && one[80] >= MeshPortTable::first);
  table.remove("a");
  table.remove("a");
  cr_expect_eq(table.all().size(), 1);
}

Test(mesh_ports, a_spec_says_which_ports_are_to_be_reached) {
  auto ports = [](const char* spec) {
    std::optional<Exposure> exposure = exposureOf(spec);
    return exposure ? portsOf(*exposure) : std::set<uint16_t>();
  };
  cr_expect(ports(R"({"Labels":{"io.drover.health.tcp":"5432"}})") == std::set<uint16_t>{5432});
  cr_expect(
      ports(R"({"Labels":{"traefik.enable":"true"},"ExposedPorts":{"81/tcp":{},"80/udp":{}}})") ==
      std::set<uint16_t>{81});
  cr_expect(ports(R"({"Env":["VIRTUAL_HOST=a"]})") == std::set<uint16_t>{80});
  for (const char* none : {"", "{}", R"({"Labels":{"traefik.http.routers.a.rule":"x"}})",
                           R"({"Labels":{"io.drover.health.interval":"2s"}})"})
    cr_expect(ports(none).empty(), "%s", none);
}

Test(mesh_ports, records_are_read_as_they_were_written) {
  Reach reach = {{80, 61'000}, {443, 65'535}};
  for (const Reached& each : {Reached{reach, false}, Reached{reach, true}})
    cr_expect(decodeReach(encode(each)) == each);
  for (const char* bad : {"", "[]", "{}", R"({"80":0})", R"({"80":65536})", R"({"x":1})",
                          R"({"80x":1})", R"({"0":1})"})
    cr_expect_not(decodeReach(bad), "%s", bad);
}
