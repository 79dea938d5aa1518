// What a container asks for of a network, gets from us, and is shown.

#include "overlay/model/endpoint_config.h"

#include <criterion/criterion.h>

#include "test/overlay/network_stage.h"

using namespace overlay;
using test::address;

Test(endpoint_config, asked_addresses_are_read) {
  AskedAddresses asked = askedAddresses(
      R"({"IPAMConfig":{"IPv4Address":"10.1.0.7","IPv6Address":"fd00::7"},"Aliases":["a"]})");
  cr_expect(asked.v4 == address("10.1.0.7") && asked.v6 == address("fd00::7") && !asked.isWrong);
  for (const char* none :
       {"", "null", "{}", "[]", R"({"IPAMConfig":null})", R"({"IPAMConfig":{"IPv4Address":""}})"}) {
    asked = askedAddresses(none);
    cr_expect(!asked.v4 && !asked.v6 && !asked.isWrong, "%s", none);
  }
  cr_expect(askedAddresses(R"({"IPAMConfig":{"IPv4Address":"x"}})").isWrong);
}
