// The user that a container runs as.

#include "workloads/services/spec/image_user.h"

#include <criterion/criterion.h>

Test(image_user, names_and_numbers_are_looked_up_in_the_image) {
  using services::UserIds;
  const char* passwd = "root:x:0:0::/:/bin/sh\nbroken\nnode:x:1000:1001::/:/bin/sh\n";
  cr_expect(services::resolveUser("", "") == UserIds());
  cr_expect(services::resolveUser("node", passwd) == (UserIds{1000, 1001}));
  cr_expect(services::resolveUser("1000", passwd) == (UserIds{1000, 1001}));
  cr_expect(services::resolveUser("node:7", passwd) == (UserIds{1000, 7}));
  cr_expect(services::resolveUser("5", passwd) == (UserIds{5, 0}));
  cr_expect(!services::resolveUser("nobody", passwd));
}

Test(image_user, an_entry_is_found_by_its_whole_name) {
  const char* group = "root:x:0:\nwww-data:x:33:node\n";
  cr_expect(services::hasEntryNamed("www-data", group));
  for (const char* name : {"www", "node", "x"}) cr_expect(!services::hasEntryNamed(name, group));
}
