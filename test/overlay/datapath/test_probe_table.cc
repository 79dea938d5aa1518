// Which hosts answer through the mesh.

#include "overlay/datapath/probe_table.h"

#include <criterion/criterion.h>

#include "test/overlay/network_stage.h"

using namespace overlay;
using namespace std::chrono_literals;
using test::address;
using Way = ProbeTable::Way;

constexpr uint32_t largest = 1420;

Test(probe_table, tells_open_narrow_and_closed_ways_apart) {
  ProbeTable table;
  const Address peer = address("fd00::1"), other = address("fd00::2");
  base::Time start{1000s};
  table.setPeers({peer}, largest, start);
  cr_expect(table.wayTo(peer, start + 1s) == Way::unknown);
  cr_expect(table.wayTo(other, start + 1s) == Way::unknown);
  cr_expect(table.wayTo(peer, start + probePatience) == Way::closed);

  table.heard(peer, 0, 300us, start + 1s);
  cr_expect(table.wayTo(peer, start + 2s) == Way::open, "the large one may be on its way");
  cr_expect_eq(table.roundTrip(peer)->count(), 300);
  table.heard(peer, 0, 300us, start + 6s);
  cr_expect(table.wayTo(peer, start + 8s) == Way::narrow);
  table.heard(peer, largest, 900us, start + 8s);
  cr_expect(table.wayTo(peer, start + 9s) == Way::open);
  cr_expect_eq(table.roundTrip(peer)->count(), 300, "of small ones");
  cr_expect(table.wayTo(peer, start + 30s) == Way::closed);

  table.heard(other, largest, 1us, start + 9s);
  cr_expect_not(table.roundTrip(other), "nobody has asked it");
  table.setPeers({other}, largest, start + 10s);
  table.setPeers({peer}, largest, start + 100s);
  cr_expect(table.wayTo(peer, start + 101s) == Way::unknown, "it was forgotten");
}

Test(probe_table, finds_how_wide_a_narrow_way_is) {
  ProbeTable table;
  const Address peer = address("fd00::1");
  base::Time start{1000s}, late = start + 8s;
  table.setPeers({peer}, largest, start);
  cr_expect(table.sizesFor(peer, start) == std::vector<uint32_t>({0, largest}));
  table.heard(peer, 0, 300us, late);
  cr_expect_eq(table.widthTo(peer, late), 0, "that is not known yet");
  std::vector<uint32_t> sizes = table.sizesFor(peer, late);
  cr_expect(sizes.size() == 9 && sizes[1] == 1280 && sizes[2] == 1300 && sizes.back() == largest);
  for (uint32_t each : sizes) {
    if (each <= 1340) table.heard(peer, each, 300us, late);
  }
  cr_expect_eq(table.widthTo(peer, late), 1340);
  table.setPeers({peer}, 1340, late);
  table.heard(peer, 1340, 300us, late + 1s);
  cr_expect(table.wayTo(peer, late + 8s) == Way::closed);
  cr_expect(table.wayTo(peer, late + 2s) == Way::open && table.widthTo(peer, late + 2s) == 0);
}

Test(probe_table, a_host_whose_node_is_down_is_cut_off_unless_it_responds) {
  ProbeTable table;
  const Address silent = address("fd00::1"), alive = address("fd00::2");
  table.setDown({silent, alive});
  for (unsigned round = 0; round <= cutOffAfter; round++) {
    cr_expect(table.cutOff().empty());
    cr_expect_eq(table.probeDown().size(), 2);
    table.heard(alive, 0, 300us, {});
  }
  cr_expect(table.cutOff() == std::set{silent});
  table.setDown({alive});
  cr_expect(table.cutOff().empty(), "its node is up again");
}
