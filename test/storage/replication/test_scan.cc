#include <criterion/criterion.h>
#include <sys/mman.h>

#include "test/storage/replication/sync.h"

using replication::blockSize;

Test(scan, only_changed_blocks_are_sent) {
  const test::Site site;
  std::string content;
  for (uint64_t i = 0; content.size() < 40 * blockSize; i++)
    content += std::to_string(replication::digestOf("", i));
  test::putFile(site.volume + "/table", content);
  test::syncAndCompare(site, 1);
  content[20 * blockSize] = 'x';
  test::putFile(site.volume + "/table", content);
  test::Sync sync(site);
  sync.finish(2);
  cr_assert_lt(sync.committed["sent"], blockSize);
  test::requireTree(site.tree, test::treeOf(site.volume));
}

Test(scan, holes_stay_holes) {
  const test::Site site;
  test::putFile(site.volume + "/sparse", "start");
  std::filesystem::resize_file(site.volume + "/sparse", uint64_t{1} << 33);
  test::Sync sync(site);
  cr_assert_lt(sync.scan()["readBytes"], 1 << 22);
  cr_assert_not(sync.finish(1).empty());
  struct stat status {};
  ::stat((site.tree + "/sparse").c_str(), &status);
  cr_assert_eq(status.st_size, off_t{1} << 33);
  cr_assert_lt(status.st_blocks, 1024);
}

Test(scan, a_write_to_a_dirty_mapped_page_is_found) {
  const test::Site site;
  test::putFile(site.volume + "/mapped", "0");
  const base::Fd file(::open((site.volume + "/mapped").c_str(), O_RDWR | O_CLOEXEC));
  auto* page = static_cast<char*>(::mmap(nullptr, 1, PROT_WRITE, MAP_SHARED, file.get(), 0));
  for (uint64_t sequence = 1; sequence <= 6; sequence++) {
    *page = static_cast<char>('0' + sequence);
    site.passTick();
    test::Sync sync(site);
    if (sequence <= 3) sync.scan();
    sync.finish(sequence);
    test::requireTree(site.tree, test::treeOf(site.volume));
  }
  ::munmap(page, 1);
}

Test(scan, paths_can_be_longer_than_path_max) {
  const test::Site site;
  const std::string name(255, 'n');
  std::string path;
  base::Fd directory = replication::openDirectory(site.volume);
  for (int depth = 0; depth < 40; depth++, path += name + "/") {
    ::mkdirat(directory.get(), name.c_str(), 0755);
    directory = replication::openBeneath(directory.get(), name, O_PATH);
  }
  cr_assert(replication::openBeneath(directory.get(), "file", O_CREAT | O_WRONLY, 0600));
  cr_assert_not(test::Sync(site).finish(1).empty());
  const base::Fd tree = replication::openDirectory(site.tree);
  cr_assert(replication::openBeneath(tree.get(), path + "file", O_RDONLY));
  for (const std::string& root : {site.volume, site.tree})
    replication::removeEntry(replication::openDirectory(root).get(), name);
}

Test(scan, a_symlink_that_is_swapped_in_reaches_nothing_outside) {
  for (int moment = 0; moment < 7; moment++) {
    const test::Site site;
    const std::string outside = site.directory / "outside";
    for (const char* name : {"/a", "/d/a", "/d/b", "/e/a", "/f"})
      test::putFile(site.volume + name, "inside");
    for (const char* name : {"/a", "/b"}) test::putFile(outside + name, "secret");
    int calls = 0;
    auto swap = [&] {
      if (calls++ != moment) return;
      for (const std::string name : {"/a", "/d", "/e", "/f"}) {
        std::filesystem::rename(site.volume + name, site.volume + name + ".old");
        const bool isDirectory = name == "/d" || name == "/e";
        std::filesystem::create_symlink(isDirectory ? outside : outside + "/a", site.volume + name);
      }
    };
    test::Sync sync(site, {.duringScan = swap});
    sync.scan();
    cr_assert(sync.prepare(1));
    cr_assert_gt(calls, moment);
    for (const auto& each : std::filesystem::recursive_directory_iterator(site.tree))
      cr_assert(each.is_symlink() || each.is_directory() ||
                test::contentOf(each.path()) == "inside");
  }
}

Test(scan, verify_counts_and_repairs_damage) {
  const test::Site site;
  for (const char* name : {"/a", "/b", "/c"}) test::putFile(site.volume + name, "good");
  test::syncAndCompare(site, 1);
  cr_assert_eq(test::Sync(site, {.verifies = true}).ready.at("damaged"), 0);

  // A failing disk changes no ctime.
  replication::ReplicaState state = site.state();
  state.appliedAt = INT64_MAX - 1;
  saveReplicaState(replication::openDirectory(site.store).get(), state);
  for (const char* name : {"/a", "/c"}) {
    const auto time = std::filesystem::last_write_time(site.tree + name);
    test::putFile(site.tree + name, "gold");
    std::filesystem::last_write_time(site.tree + name, time);
  }
  test::Sync sync(site, {.verifies = true});
  cr_assert_eq(sync.ready.at("damaged"), 2);
  sync.finish(2);
  test::requireTree(site.tree, test::treeOf(site.volume));
}
