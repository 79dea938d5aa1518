// The node that a slot returns to for its absolute bind mount.

#include "workloads/services/spec/bind_homes.h"

#include <criterion/criterion.h>

namespace {

bool isLiveService(const std::string& name) {
  return name == "shop_cache";
}

}  // namespace

Test(bind_homes, a_renamed_service_finds_the_home_of_its_predecessor) {
  const services::StoredHomes homes{{"shop_db/1/srv/db", {"a", "", services::Instant(1)}},
                                    {"shop_cache/1/srv/cache", {"b", "", services::Instant(2)}},
                                    {"shop_data", {"c", "", services::Instant(3)}}};
  const auto nodeOf = [&homes](const char* key, const char* stack) {
    const services::StoredHome* home = services::findBindHome(homes, key, stack, isLiveService);
    return home ? home->node : "";
  };
  cr_expect_eq(nodeOf("shop_db/1/srv/db", ""), "a");
  cr_expect_eq(nodeOf("shop_database/1/srv/db", "shop"), "a");
  cr_expect_eq(nodeOf("shop_database/2/srv/db", "shop"), "");
  cr_expect_eq(nodeOf("blog_db/1/srv/db", "blog"), "");
  cr_expect_eq(nodeOf("shop_cache2/1/srv/cache", "shop"), "");
}

Test(bind_homes, only_the_oldest_homes_of_removed_services_are_dropped) {
  services::StoredHomes homes{{"shop_cache/1/srv", {}}, {"volume", {}}};
  for (int i = 1; i <= 300; i++)
    homes["job" + std::to_string(i) + "/1/srv"].since = services::Instant(i);
  services::trimBindHomes(homes, isLiveService);
  cr_expect_eq(homes.size(), 258);
  for (const char* kept : {"shop_cache/1/srv", "volume", "job45/1/srv"})
    cr_expect(homes.contains(kept), "%s", kept);
}

Test(bind_homes, a_slot_keeps_its_home_for_a_parent_or_a_part_of_its_directory) {
  const services::StoredHomes homes{{"db/1/srv/pg/data", {"a", "", services::Instant(1)}},
                                    {"db", {"b", "", services::Instant(2)}}};
  for (const char* key : {"db/1/srv/pg", "db/1/srv/pg/data/18"})
    cr_expect(services::findBindHome(homes, key, "", isLiveService) ==
              &homes.at("db/1/srv/pg/data"));
  for (const char* key : {"db/2/srv/pg", "db/1/srv/p", "db/1/srv/pg/wal"})
    cr_expect_null(services::findBindHome(homes, key, "", isLiveService), "%s", key);
}
