// Which address a container that Compose recreates takes over.

#include "overlay/model/recreation.h"

#include <criterion/criterion.h>

#include "docker/drawn_address.h"

Test(recreation, the_temporary_names_of_compose_identify_the_predecessor) {
  const std::string id = "0123456789ab" + std::string(52, 'f');
  catalog::ContainerFacts old;
  old.names = {"app-web-1"};
  cr_expect_not(overlay::recreates("0123456789ab_app-web-1", id, old), "it is not Compose's");
  old.labels = {{"com.docker.compose.project", "app"}};
  cr_expect(overlay::recreates("0123456789ab_app-web-1", id, old));
  cr_expect(overlay::recreates("app-web-1.moving.0123456789ab", id, old), "an image update");
  for (const char* other :
       {"", "app-web-2", "0123456789ac_app-web-1", "app-web-1.moving.abcd.0123456789ab"})
    cr_expect_not(overlay::recreates(other, id, old), "%s", other);
  old.names = {"0123456789ab_app_web_1"};
  cr_expect(overlay::recreates("app_web_1", id, old));
  cr_expect_not(overlay::recreates("0123456789ab_app_web_1", id, old));
}

Test(recreation, an_address_that_the_user_chose_is_kept_only_if_it_is_still_wanted) {
  const std::optional<overlay::Address> address = overlay::Address::parse("10.0.0.5");
  const std::string drawn = docker::withDrawnAddress("{}", "10.0.0.5", "");
  const std::string chosen = docker::withAddress("{}", "10.0.0.5", "");
  cr_expect(overlay::inheritedAddress(drawn, {}) == address);
  cr_expect(overlay::inheritedAddress(chosen, {"10.0.0.5"}) == address);
  cr_expect_not(overlay::inheritedAddress(chosen, {}).has_value());
  cr_expect_not(overlay::inheritedAddress(drawn, {"10.0.0.6"}).has_value());
  for (const char* bad : {"", "null", "[", R"({"IPAMConfig":{"IPv4Address":"x"}})"})
    cr_expect_not(overlay::inheritedAddress(bad, {}).has_value(), "%s", bad);
}
