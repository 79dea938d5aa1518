// On which ports processes of a host listen.

#include "ingress/ports/host_ports.h"

#include <criterion/criterion.h>
#include <sched.h>

#include "base/acceptor.h"
#include "base/command.h"

using namespace ingress;

Test(host_ports, are_read_from_the_kernels_tables) {
  const char* tcp =
      "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid\n"
      "   0: 00000000:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0\n"
      "   1: 0100007F:0035 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0\n"
      "   2: 0100007F:A000 0100007F:1F90 01 00000000:00000000 00:00000000 00000000     0\n";
  cr_expect(listeningPorts(tcp) == (std::set<uint16_t>{8080, 53}));
  const char* udp6 =
      "  sl  local_address                         remote_address                        st\n"
      "  27: 00000000000000000000000000000000:0044 00000000000000000000000000000000:0000 07 0\n";
  cr_expect(listeningPorts(udp6) == std::set<uint16_t>{68});
  for (const char* bad : {"", "\n\n", "x", "0: 1: 2 0A", "0: 0:10000 0:0 0A", "0: 0:0 0:0 0A",
                          "0: 0:zz 0:0 0A", "   ", "0: 0:1F90"})
    cr_expect(listeningPorts(bad).empty(), "%s", bad);
}

Test(host_ports, of_this_host_are_known) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  base::runOrThrow({"ip", "link", "set", "lo", "up"});
  base::Fd tcp = base::listenTcp("127.0.0.1", 8080), udp = base::listenUdp("::1", 5353);
  cr_expect(hostPorts() == (HostPorts{{"tcp", 8080}, {"udp", 5353}}));
  base::Fd anyTcp = base::listenTcp("::", 80), anyUdp = base::listenUdp("0.0.0.0", 67),
           resolved = base::listenUdp("127.0.0.53", 53);
  cr_expect(hostListeners().outside == (HostPorts{{"tcp", 80}, {"udp", 67}}));
  cr_expect(hostListeners().loopback == (HostPorts{{"tcp", 8080}, {"udp", 53}, {"udp", 5353}}));
}
