// The table has the form that proc_net(5) describes, on a little-endian machine.

#include "ingress/ports/default_route.h"

#include <criterion/criterion.h>

#include <string>

Test(default_route, the_gateway_is_that_of_the_route_without_a_mask) {
  const std::string onLink =
      "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n"
      "eth0\t000011AC\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0\n";
  cr_expect_not(ingress::defaultGatewayIn(onLink).has_value());
  cr_expect(ingress::defaultGatewayIn(
                onLink + "eth1\t00000000\t0100C00A\t0003\t0\t0\t0\t00000000\t0\t0\t0\n") ==
            overlay::Address::parse("10.192.0.1"));
  cr_expect_not(ingress::defaultGatewayIn("eth0 nonsense").has_value());
}
