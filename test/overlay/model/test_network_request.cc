// Which networks are to span, and what is asked of them.

#include "overlay/model/network_request.h"

#include <criterion/criterion.h>

#include "test/overlay/network_stage.h"

using namespace overlay;
using test::address;

Test(network_request, everything_that_is_asked_for_is_kept) {
  std::optional<Network> asked = askedNetwork(
      R"({"Name":"app","Driver":"overlay","Internal":true,"Attachable":true,"EnableIPv6":true,)"
      R"("Labels":{"a":"b"},"Options":{"encrypted":""},"IPAM":{"Driver":"default","Config":[)"
      R"({"Subnet":"fd00::/64"},{"Subnet":"10.1.0.0/24","IPRange":"10.1.0.128/25",)"
      R"("Gateway":"10.1.0.9","AuxiliaryAddresses":{"x":"10.1.0.10"}}]}})");
  cr_assert(asked);
  cr_expect(asked->driver == "overlay" && asked->scope == "swarm" && asked->internal &&
            asked->attachable && asked->ipv6 && asked->labels.at("a") == "b");
  cr_expect_eq(askedEncryption(*asked), true);
  cr_assert_eq(asked->pools.size(), 2);
  const Pool& pool = asked->pools[0];
  cr_expect(pool.gateway == address("10.1.0.9") && pool.range && pool.auxiliary.size() == 1);
  cr_expect(asked->pools[1].gateway == address("fd00::1"));
}

Test(network_request, others_are_for_an_engine) {
  cr_expect(askedNetwork(R"({"Name":"app"})"));
  cr_expect(askedNetwork(R"({"Name":"app","IPAM":{"Config":[{}]}})"));
  for (const char* body :
       {"", "[]", "{}", R"({"Name":"bridge"})", R"({"Name":"app","Driver":"macvlan"})",
        R"({"Name":"app","Labels":{"io.drover.network.scope":"local"}})",
        R"({"Name":"app","Ingress":true})", R"({"Name":"app","ConfigOnly":true})",
        R"({"Name":"app","ConfigFrom":{"Network":"x"}})", R"({"Name":"app","Labels":{"a":1}})",
        R"({"Name":"app","IPAM":{"Driver":"dhcp"}})",
        R"({"Name":"app","IPAM":{"Config":[{"Subnet":"x"}]}})",
        R"({"Name":"app","IPAM":{"Config":[{"Subnet":"10.0.0.0/8","Gateway":"11.0.0.1"}]}})",
        R"({"Name":"app","IPAM":{"Config":[{"Subnet":"10.0.0.0/32"}]}})",
        R"({"Name":"a","IPAM":{"Config":[{"Subnet":"10.0.0.0/8"},{"Subnet":"11.0.0.0/8"}]}})"})
    cr_expect_not(askedNetwork(body), "%s", body);
}
