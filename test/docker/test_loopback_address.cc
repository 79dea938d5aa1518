// Which host addresses of published ports are loopback addresses.

#include "docker/loopback_address.h"

#include <criterion/criterion.h>

Test(loopback_address, addresses_of_both_families_are_recognized) {
  for (const char* each : {"127.0.0.1", "127.8.9.10", "::1", "0:0::0001", "::ffff:127.0.0.1"})
    cr_expect(docker::isLoopbackAddress(each), "%s", each);
  for (const char* each : {"", "0.0.0.0", "::", "10.127.0.1", "127.", "127.x", "::11", "::1x"})
    cr_expect_not(docker::isLoopbackAddress(each), "%s", each);
}
