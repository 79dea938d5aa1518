#include <criterion/criterion.h>

#include "storage/replication/home.h"
#include "test/storage/replication/sync.h"

namespace {

// A site whose replica has the commits 1 and 2. The second was spooled.
struct SyncedSite : test::Site {
  SyncedSite() {
    test::putFile(volume + "/directory/file", "one");
    test::syncAndCompare(*this, 1);
    test::putFile(volume + "/other", "two");
    test::syncAndCompare(*this, 2);
    committed = test::treeOf(volume);
    std::filesystem::create_directory(target);
    passTick();
  }

  void prepareThird() const {
    test::putFile(volume + "/other", "three");
    test::Sync sync(*this);
    sync.capture();
    cr_assert(sync.prepare(3));
  }
  std::string seal(uint64_t epoch, uint64_t sequence) const {
    return test::errorOf([&] { replica().seal(epoch, sequence); });
  }
  std::string promote(uint64_t epoch) const {
    return test::errorOf([&] { replica().promote(epoch, target); });
  }

  test::Tree committed;
  std::string target = directory / "target";
};

bool mentions(const std::string& error, std::string_view part) {
  return error.contains(part);
}

using OutsideChange = void (*)(const std::string& tree);
constexpr std::array<OutsideChange, 6> outsideChanges{
    [](const std::string& tree) {
      const auto time = std::filesystem::last_write_time(tree + "/directory/file");
      test::putFile(tree + "/directory/file", "eno");
      std::filesystem::last_write_time(tree + "/directory/file", time);
    },
    [](const std::string& tree) { ::chmod((tree + "/other").c_str(), 0700); },
    [](const std::string& tree) { test::putFile(tree + "/directory/new", ""); },
    [](const std::string& tree) { std::filesystem::remove(tree + "/other"); },
    [](const std::string& tree) { std::filesystem::remove_all(tree); },
    [](const std::string& tree) {
      std::filesystem::remove_all(tree);
      std::filesystem::create_directory(tree);
    },
};

}  // namespace

Test(replica, an_outside_change_is_noticed_before_apply_and_then_repaired) {
  for (const OutsideChange change : outsideChanges) {
    const SyncedSite site;
    change(site.tree);
    cr_assert_eq(test::Sync(site).finish(3).at("modified"), 1);
    cr_assert_eq(site.state().committed.sequence, 0);
    test::syncAndCompare(site, 4);
  }
}

Test(replica, an_outside_change_is_noticed_before_seal_and_promote) {
  for (const OutsideChange change : outsideChanges) {
    const SyncedSite early, late;
    change(early.tree);
    cr_assert(mentions(early.seal(2, 2), "was changed"));
    cr_assert(mentions(early.seal(2, 2), "incomplete"));
    cr_assert(late.seal(2, 2).empty());
    change(late.tree);
    cr_assert(mentions(late.promote(2), "was changed"));
    cr_assert(mentions(late.promote(2), "not sealed"));
  }
}

// Reading a ctime makes the next one exact on Linux 6.13 and later, and so later than the clock.
Test(replica, reading_and_applying_do_not_count_as_changes) {
  const SyncedSite site;
  for (uint64_t sequence = 3; sequence < 20; sequence++) {
    test::putFile(site.volume + "/directory/file", std::to_string(sequence));
    test::syncAndCompare(site, sequence);
    cr_assert_not(isModified(site.tree, site.state()));
  }
}

Test(replica, an_old_epoch_is_rejected) {
  const SyncedSite site;
  test::syncAndCompare(site, 3, {.epoch = 3});
  test::putFile(site.volume + "/other", "stale");
  test::Sync sync(site, {.epoch = 2});
  cr_assert(sync.finish(4).empty());
  cr_assert(mentions(sync.receiverError, "new home"));
  cr_assert(mentions(site.seal(2, 3), "new home"));
  site.replica().discard();
  cr_assert_eq(site.state().epoch, 3);
}

Test(replica, a_full_disk_leaves_the_last_commit_and_no_spool) {
  const SyncedSite site;
  test::putFile(site.volume + "/other", std::string(2 << 20, 'x'));
  test::Sync receiving(site, {.receiverMinFree = 100});
  cr_assert(receiving.finish(3).empty());
  cr_assert(mentions(receiving.receiverError, "nearly full"));
  cr_assert(std::filesystem::is_empty(site.store + "/spool"));
  test::putFile(site.volume + "/other", std::string(2 << 20, 'y'));
  test::Sync sending(site, {.senderMinFree = 100, .cloneFrom = UINT64_MAX});
  cr_assert(sending.finish(3).empty());
  cr_assert_eq(site.state().committed.sequence, 2);
  test::requireTree(site.tree, site.committed);
  test::syncAndCompare(site, 3);
}

Test(replica, a_commit_needs_a_pass) {
  const test::Site site;
  cr_assert_not(test::Sync(site).prepare(1));
}

Test(replica, a_lost_or_damaged_spool_ends_the_commit) {
  for (const bool isLost : {true, false}) {
    const SyncedSite site;
    site.prepareThird();
    const std::string pass = std::filesystem::directory_iterator(site.store + "/spool")->path();
    if (isLost) {
      std::filesystem::remove(pass);
    } else {
      std::filesystem::resize_file(pass, 10);
    }
    cr_assert_not(site.seal(2, 3).empty());
    cr_assert_eq(site.state().committed.sequence, 0);
    test::syncAndCompare(site, 4, {.epoch = 2});
  }
}

Test(replica, seal_decides_a_prepared_commit) {
  for (const uint64_t sequence : {2, 3}) {
    const SyncedSite site;
    site.prepareThird();
    cr_assert(site.seal(2, sequence).empty());
    test::requireTree(site.tree, sequence == 2 ? site.committed : test::treeOf(site.volume));
  }
  cr_assert(mentions(SyncedSite().seal(2, 3), "incomplete"));
}

Test(replica, seal_and_promote_can_be_repeated_after_a_crash_at_any_call) {
  bool isDone = false;
  for (uint64_t calls = 0; !isDone; calls++) {
    const SyncedSite site;
    site.prepareThird();
    test::diskCallsLeft = calls;
    isDone = site.seal(2, 3).empty() && site.promote(2).empty();
    test::diskCallsLeft = UINT64_MAX;
    for (int i = 0; i < 2; i++) {
      cr_assert(site.seal(2, 3).empty());
      cr_assert(site.promote(2).empty());
      test::requireTree(site.target, test::treeOf(site.volume));
    }
  }
}

Test(replica, promote_needs_a_current_seal_and_an_empty_volume) {
  const SyncedSite site;
  cr_assert(mentions(site.promote(0), "not sealed"));
  cr_assert(mentions(site.promote(2), "not sealed"));
  cr_assert(site.seal(2, 2).empty());
  test::syncAndCompare(site, 3, {.epoch = 2});
  cr_assert(mentions(site.promote(2), "not sealed"));

  cr_assert(site.seal(2, 3).empty());
  test::putFile(site.target + "/precious", "data");
  cr_assert_not(site.promote(2).empty());
  cr_assert(std::filesystem::remove(site.target + "/precious"));
  site.replica().enterEpoch(3);
  cr_assert(mentions(site.promote(2), "new home"));
  test::requireTree(site.tree, site.committed);
}

Test(replica, adopt_can_be_repeated_after_a_crash_at_any_call) {
  bool isDone = false;
  for (uint64_t calls = 0; !isDone; calls++) {
    const SyncedSite site;
    test::putFile(site.target + "/directory/file", "diverged");
    const std::string diverged = test::treeOf(site.target).at("/directory/file");
    test::diskCallsLeft = calls;
    isDone = test::errorOf([&] { site.replica().adopt(site.target); }).empty();
    test::diskCallsLeft = UINT64_MAX;
    site.replica().adopt(site.target);
    cr_assert(std::filesystem::is_empty(site.target));
    cr_assert(test::treeOf(site.tree).at("/directory/file") == diverged);
    cr_assert_eq(site.state().committed.sequence, 0);
    test::syncAndCompare(site, 3);
  }
}

Test(replica, adopted_files_with_a_commit_are_protected_and_can_be_promoted) {
  const SyncedSite site;
  test::putFile(site.target + "/directory/file", "moved");
  const test::Tree moved = test::treeOf(site.target);
  site.replica().adopt(site.target, {.sequence = 7});
  site.passTick();
  {
    test::Sync unfinished(site);
    unfinished.capture();
  }
  cr_assert(site.seal(2, 7).empty() && site.promote(2).empty());
  test::requireTree(site.target, moved);
}

Test(replica, an_empty_volume_is_adopted_only_if_it_is_the_directory_that_the_home_had) {
  const SyncedSite site;
  site.replica().adopt(site.target, {.sequence = 7});
  test::requireTree(site.tree, site.committed);
  replication::markHome(site.target, std::filesystem::path(site.tree).parent_path());
  for (int i = 0; i < 2; i++) site.replica().adopt(site.target, {.sequence = 7});
  cr_assert(std::filesystem::is_empty(site.tree));
  cr_assert_eq(site.state().committed.sequence, 7);
}

Test(replica, a_repeated_promotion_notices_that_the_volume_has_lost_its_files) {
  const SyncedSite site;
  cr_assert(site.seal(2, 2).empty());
  cr_assert(site.replica().promote(2, site.target) && site.replica().promote(2, site.target));
  std::filesystem::remove_all(site.target);
  std::filesystem::create_directory(site.target);
  cr_assert_not(site.replica().promote(2, site.target));
}
