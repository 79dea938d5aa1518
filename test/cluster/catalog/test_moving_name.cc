// What containers are called that are to take the place of others.

#include "cluster/catalog/moving_name.h"

#include <criterion/criterion.h>

#include <string>

using namespace catalog;

Test(moving_name, a_name_tells_whose_place_it_is_to_take) {
  const std::string id = "0123456789abcdef" + std::string(48, '0');
  std::string name = movingName("web", id);
  cr_expect_eq(name, "web.moving.0123456789ab");
  cr_expect_eq(parseMovingName(name), (MovingName{"web", "0123456789ab"}));
  std::string anew = movingName("web", id, "a1z9k");
  cr_expect_eq(anew, "web.moving.a1z9k.0123456789ab");
  cr_expect_eq(parseMovingName(anew), (MovingName{"web", "0123456789ab"}));
  cr_expect_eq(parseMovingName(movingName(anew, id)), (MovingName{anew, "0123456789ab"}));
  // One that is moved while it waits itself.
  cr_expect_eq(parseMovingName(movingName(name, id)), (MovingName{name, "0123456789ab"}));
}

Test(moving_name, other_names_tell_nothing) {
  for (const char* name :
       {"", "web", ".moving.0123456789ab", "web.moving.", "web.moving.0123456789a",
        "web.moving.0123456789aB", "web.moving.0123456789abc", "web-moving-0123456789ab",
        "web.moving.0123456789ab.x", "web.moving.a1z9.0123456789ab", ".moving.a1z9k.0123456789ab",
        "web.moving.A1z9k.0123456789ab"})
    cr_expect_not(parseMovingName(name).has_value(), "%s", name);
}
