// Ports on which a host's own processes listen are left to them, and those of its engine are not
// taken for such.

#include "ingress/ports/taken_ports.h"

#include <criterion/criterion.h>

#include "test/node_id.h"

using namespace ingress;
using namespace test;

namespace {

const Port http{32, "tcp", 8080};

struct Host {
  // Whether the port is left to others after so long.
  bool isTaken(int ms, bool isListenedOn, bool isShared = true) {
    SharedPorts ports;
    if (isShared) ports[http] = {false, {node('b')}};
    HostPorts listening{{"tcp", 80}, {"udp", 8080}};
    if (isListenedOn) listening.insert({"tcp", 8080});
    ports_.update(base::Time(base::milliseconds(ms)), ports, holders, node('a'), listening);
    return ports_.get().contains(http);
  }
  bool isDoubtful() const { return ports_.isDoubtful(); }

  PortHolders holders{{http, {node('b')}}};

 private:
  TakenPorts ports_;
};

}  // namespace

Test(taken_ports, one_that_was_there_first_keeps_its_port) {
  Host host;
  cr_expect_not(host.isTaken(0, true, false));
  cr_expect(host.isTaken(100, true));
  cr_expect(host.isTaken(10'000, true));
  cr_expect_not(host.isTaken(11'000, false));
}

Test(taken_ports, one_that_comes_gets_a_port_that_is_no_containers) {
  Host host;
  cr_expect_not(host.isTaken(0, false));
  cr_expect_not(host.isDoubtful());
  cr_expect_not(host.isTaken(5'000, true));
  cr_expect(host.isDoubtful());
  cr_expect_not(host.isTaken(6'900, true));
  cr_expect(host.isTaken(7'000, true));
  cr_expect(host.isTaken(7'100, true));
  cr_expect_not(host.isDoubtful());
}

Test(taken_ports, an_engine_listens_before_its_container_is_known_and_after_it_was) {
  Host host;
  cr_expect_not(host.isTaken(0, false));
  cr_expect_not(host.isTaken(1'000, true));
  host.holders[http].insert(node('a'));
  for (int ms : {1'500, 60'000}) cr_expect_not(host.isTaken(ms, true));
  host.holders[http].erase(node('a'));
  for (int ms : {70'000, 70'100}) cr_expect_not(host.isTaken(ms, true));
  cr_expect_not(host.isTaken(70'300, false));
}
