#include <criterion/criterion.h>

#include "workloads/apps/model/stack.h"

Test(git_link, the_result_of_a_sync_is_no_setting) {
  apps::GitLink link;
  link.remote.url = "https://example.com/shop";
  apps::GitLink synced = link, ofOtherBranch = link, unpolled = link;
  synced.commit = "a";
  synced.error = "the server does not respond";
  ofOtherBranch.remote.ref = "release";
  unpolled.poll = {};
  cr_expect_not(apps::differInSettings(link, synced));
  cr_expect_not(apps::differInSettings(std::nullopt, std::nullopt));
  cr_expect(apps::differInSettings(link, ofOtherBranch));
  cr_expect(apps::differInSettings(link, unpolled));
  cr_expect(apps::differInSettings(link, std::nullopt));
}
