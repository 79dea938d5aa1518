#include "workloads/rollouts/watch_history.h"

#include <criterion/criterion.h>

namespace {

const rollouts::WatchedContainer watchedWeb{"1", "shop/web", "shop:stable"};
const rollouts::WatchedContainer recreatedWeb{"2", "shop/web", "shop:stable"};
const rollouts::WatchedContainer watchedWorker{"3", "shop/worker", "shop:stable"};
const rollouts::WatchedContainer watchedDatabase{"4", "shop/db", "postgres:17"};

}  // namespace

Test(watch_history, a_digest_is_handled_once_unless_the_tag_leaves_it_and_returns) {
  rollouts::WatchHistory history;
  cr_expect(history.observe(watchedWeb, "a"));
  history.markHandled(watchedWeb, "a");
  cr_expect_not(history.observe(watchedWeb, "a"));
  cr_expect(history.observe(recreatedWeb, "a"));
  cr_expect(history.observe(watchedWeb, "b"));
  cr_expect(history.observe(watchedWeb, "a"));
}

Test(watch_history, a_failed_digest_is_excluded_for_every_service_with_that_image) {
  rollouts::WatchHistory history;
  history.markFailed(watchedWeb, "a");
  history.markPublished(watchedWeb, "image");
  cr_expect(history.isExcluded(recreatedWeb, "a"));
  cr_expect(history.isExcluded(watchedWorker, "a"));
  cr_expect_not(history.isExcluded(watchedDatabase, "a"));
  cr_expect_not(history.isExcluded(watchedWeb, "b"));
}

Test(watch_history, a_digest_older_than_a_build_is_installed_again_after_that_build_is_pushed) {
  rollouts::WatchHistory history;
  history.decline(watchedWeb, "a");
  cr_expect(history.isExcluded(recreatedWeb, "a"));
  cr_expect_not(history.isExcluded(watchedWorker, "a"));
  history.markPublished(watchedWeb, "build");
  cr_expect_not(history.isExcluded(watchedWeb, "a"));
  cr_expect(history.publishedImage(recreatedWeb) == "build");
  cr_expect(history.publishedImage(watchedWorker).empty());
}

Test(watch_history, a_digest_is_reported_once_and_can_still_be_installed) {
  rollouts::WatchHistory history;
  cr_expect(history.report(watchedWeb, "a"));
  cr_expect_not(history.report(recreatedWeb, "a"));
  cr_expect(history.report(watchedWorker, "a"));
  cr_expect_not(history.isExcluded(watchedWeb, "a"));
}

Test(watch_history, a_project_that_is_created_again_starts_without_a_history) {
  rollouts::WatchHistory history;
  history.markHandled(watchedWeb, "a");
  history.decline(watchedWeb, "a");
  history.markFailed(watchedWeb, "b");
  history.retain({recreatedWeb});
  cr_expect(history.observe(watchedWeb, "a"));
  cr_expect(history.isExcluded(recreatedWeb, "a") && history.isExcluded(recreatedWeb, "b"));
  history.retain({watchedDatabase});
  cr_expect_not(history.isExcluded(watchedWeb, "a") || history.isExcluded(watchedWeb, "b"));
}
