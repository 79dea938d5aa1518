// The merge of local files into a directory of this machine.

#include "workloads/apps/merge/merge.h"

#include <criterion/criterion.h>

#include <filesystem>
#include <fstream>

#include "workloads/apps/merge/volume_directory.h"
#include "workloads/apps/tools/content_store.h"

namespace {

using Texts = std::map<std::string, std::string>;
using Paths = std::vector<std::string>;

class MergeStage {
 public:
  MergeStage() { std::filesystem::create_directories(volume); }
  ~MergeStage() { std::filesystem::remove_all(root); }

  apps::MergeJob jobFor(const Texts& files, uint32_t owner = ::geteuid()) const {
    docker::FileTree tree{{"", {}}};
    docker::Objects objects;
    for (const auto& [path, text] : files)
      docker::addEntry(tree, path, docker::fileEntry(text, 0644, [&](auto& name, auto bytes) {
                         objects[name] = bytes;
                       }));
    for (auto& each : tree) {
      each.second.owner = owner;
      each.second.group = ::getegid();
    }
    const std::string text = docker::encodeTree(tree);
    objects[docker::treeNameOf(text)] = text;
    store.put(objects);
    return {volume, store.objectsDirectory(), docker::treeNameOf(text), true};
  }

  Paths merge(const Texts& files, Paths useLocal = {}) const {
    apps::MergeJob job = jobFor(files);
    job.useLocal = std::move(useLocal);
    const Texts before = read();
    job.writes = false;
    Paths predicted = apps::runMerge(job).conflicts;
    cr_expect(read() == before);
    job.writes = true;
    cr_expect(apps::runMerge(job).conflicts == predicted);
    if (apps::VolumeDirectory(volume).mergedTree().empty())
      cr_skip_test("the file system has no extended attributes");
    return predicted;
  }

  void write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories((volume / path).parent_path());
    std::ofstream(volume / path) << text;
  }

  Texts read() const {
    Texts files;
    for (const auto& each : std::filesystem::recursive_directory_iterator(volume)) {
      if (each.is_regular_file())
        std::getline(std::ifstream(each.path()), files[each.path().lexically_relative(volume)]);
    }
    return files;
  }

  static std::filesystem::path temporaryDirectory() {
    std::string path = "/var/tmp/drover-merge-XXXXXX";
    cr_assert(::mkdtemp(path.data()));
    return path;
  }

  const std::filesystem::path root = temporaryDirectory(), volume = root / "volume";
  const apps::ContentStore store{root / "store", "stack"};
};

}  // namespace

Test(merge, follows_the_rules_of_a_package_manager) {
  struct Case {
    const char *before, *application, *local, *result;  // nullptr: there is no file
    bool isConflict;
  };
  const Case cases[] = {
      {nullptr, nullptr, "new", "new", false}, {"old", "old", "new", "new", false},
      {"old", "old", nullptr, nullptr, false}, {"old", "own", "old", "own", false},
      {"old", nullptr, "old", nullptr, false}, {"old", "own", nullptr, "own", false},
      {"old", "new", "new", "new", false},     {nullptr, "own", "new", "own", true},
      {nullptr, "", "new", "", true},          {"old", "own", "new", "own", true},
      {"old", nullptr, "new", nullptr, true}};
  const auto with = [](const char* text) {
    return text ? Texts{{"d/f", text}, {"other", "1"}} : Texts{{"other", "1"}};
  };
  for (const Case& each : cases) {
    for (const bool usesLocal : {false, true}) {
      const MergeStage stage;
      stage.merge(with(each.before));
      std::filesystem::remove(stage.volume / "d/f");
      if (each.application) stage.write("d/f", each.application);
      const Paths conflicts = stage.merge(with(each.local), usesLocal ? Paths{"d"} : Paths());
      const auto number = static_cast<int>(&each - cases);
      cr_expect(conflicts == (each.isConflict && !usesLocal ? Paths{"d/f"} : Paths()), "%d",
                number);
      cr_expect(stage.read() == with(each.isConflict && usesLocal ? each.local : each.result), "%d",
                number);
    }
  }
}

Test(merge, a_file_and_a_directory_replace_each_other_unless_the_application_has_written) {
  const MergeStage stage;
  stage.merge({{"a", "1"}, {"b/x", "1"}, {"c/x", "1"}});
  stage.write("c/own", "data");
  cr_expect(stage.merge({{"a/x", "2"}, {"b", "2"}, {"c", "2"}}) == Paths{"c"});
  cr_expect(stage.read() == (Texts{{"a/x", "2"}, {"b", "2"}, {"c/own", "data"}, {"c/x", "1"}}));
}

Test(merge, an_early_job_changes_no_file_that_a_running_task_may_read) {
  const MergeStage stage;
  for (const char* text : {"1", "1", "2"}) {
    apps::MergeJob job = stage.jobFor({{"f", text}});
    job.isEarly = true;
    cr_expect(apps::runMerge(job).isDeferred == (*text == '2'));
    cr_expect(stage.read() == (Texts{{"f", "1"}}));
  }
}

Test(merge, a_link_in_the_volume_is_never_followed) {
  const MergeStage stage;
  stage.merge({{"d/f", "1"}, {"d/gone", "1"}});
  std::filesystem::rename(stage.volume / "d", stage.root / "outside");
  std::filesystem::create_symlink(stage.root / "outside", stage.volume / "d");
  cr_expect(stage.merge({{"d/f", "2"}}) == Paths{"d"});
  cr_expect(stage.merge({{"d/f", "3"}}, {"d"}).empty());
  cr_expect(stage.read() == (Texts{{"d/f", "3"}}));
  std::string outside;
  std::ifstream(stage.root / "outside/f") >> outside;
  cr_expect(outside == "1" && std::filesystem::exists(stage.root / "outside/gone"));
}

Test(merge, the_mount_points_of_an_earlier_release_are_no_data) {
  const MergeStage stage;
  stage.write("conf/app.ini", "");
  stage.write("app.db", "live");
  apps::MergeJob plan = stage.jobFor({{"conf/app.ini", "local"}, {"dump.sql", "test"}});
  plan.writes = false;
  cr_expect(apps::runMerge(plan).conflicts == Paths{"dump.sql"});
  cr_expect(stage.merge({{"conf/app.ini", "local"}, {"app.db", "test"}}) == Paths{"app.db"});
  cr_expect(stage.read() == (Texts{{"app.db", "live"}, {"conf/app.ini", "local"}}));
  apps::MergeJob job{stage.volume, stage.store.objectsDirectory()};
  job.probes = {"", "conf", "missing"};
  cr_expect(apps::runMerge(job).withData == Paths{""});
}

Test(merge, a_directory_that_loses_most_of_its_files_keeps_them_unless_that_is_asked_for) {
  const Texts all{{"conf", "1"}, {"index", "1"}, {"up/a", "1"}, {"up/b", "1"}};
  const Texts fresh{{"conf", "1"}, {"index", "1"}};
  for (const bool removes : {false, true}) {
    const MergeStage stage;
    stage.merge(all);
    apps::MergeJob job = stage.jobFor(fresh);
    if (removes) job.removes = {"up"};
    cr_expect(apps::runMerge(job).emptied == (removes ? Paths() : Paths{"up"}));
    cr_expect(stage.read() == (removes ? fresh : all));
  }
}

Test(merge, nothing_is_added_to_what_is_kept_live) {
  for (const char* kept : {"db", "db/app.db"}) {
    const MergeStage stage;
    stage.merge({{"conf", "1"}});
    stage.write("db/app.db", "live");
    apps::MergeJob job =
        stage.jobFor({{"conf", "2"}, {"db/app.db", "test"}, {"db/app.db-wal", "test"}});
    job.keepLive = {kept};
    apps::runMerge(job);
    cr_expect(stage.read() == (Texts{{"conf", "2"}, {"db/app.db", "live"}}), "%s", kept);
  }
}

Test(merge, a_database_and_its_journals_are_one_file) {
  const Texts first{{"app.db", "first"}};
  for (const char* changed : {"app.db", "app.db-wal"}) {
    for (const Texts& local :
         {Texts{{"app.db", "test"}}, {{"app.db", "first"}, {"app.db-wal", "test"}}}) {
      for (const bool usesLocal : {false, true}) {
        const MergeStage stage;
        stage.merge(first);
        stage.write(changed, "live");
        const Texts live = stage.read();
        const Paths conflicts = stage.merge(local, usesLocal ? Paths{"app.db"} : Paths());
        cr_expect(conflicts == (usesLocal ? Paths() : Paths{"app.db"}), "%s", changed);
        cr_expect(stage.read() == (usesLocal ? local : live), "%s", changed);
      }
    }
  }
}

Test(merge, a_database_that_the_application_has_not_changed_is_updated_with_its_journal) {
  const MergeStage stage;
  stage.merge({{"app.db", "1"}});
  stage.write("app.db-shm", "index");
  cr_expect(stage.merge({{"app.db", "2"}, {"app.db-wal", "2"}}).empty());
  cr_expect(stage.read().at("app.db-wal") == "2");
}

Test(merge, a_checkout_without_the_only_file_does_not_remove_it) {
  const MergeStage stage;
  stage.merge({{".gitignore", "*"}, {".secret_key", "1"}});
  cr_expect(apps::runMerge(stage.jobFor({{".gitignore", "*"}})).emptied == Paths{""});
  cr_expect(stage.read().contains(".secret_key"));
}

Test(merge, a_file_of_a_file_manager_is_removed_without_a_question) {
  const MergeStage stage;
  stage.merge({{".DS_Store", "1"}});
  stage.write("app.db", "live");
  cr_expect(apps::runMerge(stage.jobFor({})).emptied.empty());
  cr_expect(stage.read() == (Texts{{"app.db", "live"}}));
}

Test(merge, the_longer_path_decides_between_both_options) {
  const MergeStage stage;
  stage.merge({{"d/a", "1"}, {"d/b", "1"}, {"old", "1"}});
  for (const char* each : {"d/a", "d/b"}) stage.write(each, "live");
  apps::MergeJob job = stage.jobFor({{"d/a", "2"}, {"d/b", "2"}});
  job.useLocal = {"d"};
  job.keepLive = {"d/b"};
  cr_expect(apps::runMerge(job).removed == Paths{"old"});
  cr_expect(stage.read() == (Texts{{"d/a", "2"}, {"d/b", "live"}}));
}

Test(merge, the_files_of_a_third_user_keep_their_owner) {
  if (::geteuid() != 0) cr_skip_test("only root can give files away");
  const MergeStage stage;
  apps::MergeJob job = stage.jobFor({{"index", "1"}, {"pg/version", "1"}});
  apps::runMerge(job);
  const apps::VolumeDirectory volume(stage.volume);
  for (const char* each : {"pg", "pg/version"}) volume.setOwner(each, 999, 999);
  job.writable = {""};
  job.user = 1000;
  apps::runMerge(job);
  for (const auto& [path, owner] : {std::pair("index", 1000U), {"pg", 999U}, {"pg/version", 999U}})
    cr_expect(volume.find(path).value_or(docker::TreeEntry()).owner == owner, "%s", path);
}

Test(merge, another_checkout_or_writer_takes_no_file_from_the_application) {
  if (::geteuid() != 0) cr_skip_test("only root can give files away");
  const MergeStage stage;
  apps::runMerge(stage.jobFor({{"logs/old", "1"}, {"index", "1"}}, 33));
  apps::MergeJob job = stage.jobFor({{"logs/old", "1"}, {"logs/new", "2"}, {"index", "2"}}, 1001);
  apps::runMerge(job);
  job = stage.jobFor({{"logs/old", "1"}, {"logs/new", "2"}, {"index", "2"}}, 33);
  job.writable = {""};
  job.user = 101;
  job.group = 101;
  const apps::VolumeDirectory volume(stage.volume);
  for (const bool isShared : {false, true}) {
    job.hasOtherWriters = isShared;
    if (isShared) apps::runMerge(job);
    for (const char* path : {"", "logs", "logs/old", "logs/new", "index"}) {
      const docker::TreeEntry entry = volume.find(path).value_or(docker::TreeEntry());
      cr_expect(entry.owner == 33 && ((entry.mode & 02U) != 0) == isShared, "%s", path);
    }
  }
}

Test(merge, a_file_of_the_application_outlasts_its_local_copy) {
  const MergeStage stage;
  stage.merge({{"index", "1"}});
  stage.write("uploads/a", "photo");
  stage.merge({{"index", "1"}, {"uploads/a", "photo"}});
  apps::MergeJob job = stage.jobFor({{"index", "1"}});
  job.removes = {""};
  apps::runMerge(job);
  cr_expect(stage.read().contains("uploads/a"));
}

Test(merge, an_earlier_version_does_not_undo_a_change_that_was_copied_from_the_volume) {
  const MergeStage stage;
  stage.merge({{"users", "seed"}});
  stage.write("users", "rows");
  stage.merge({{"users", "rows"}});
  apps::MergeJob rollback = stage.jobFor({{"users", "older seed"}});
  rollback.isRollback = true;
  rollback.writes = false;
  cr_expect(apps::runMerge(rollback).conflicts == Paths{"users"});
  apps::MergeJob checkout = stage.jobFor({{"users", "seed"}});
  checkout.writes = false;
  cr_expect(apps::runMerge(checkout).conflicts == Paths{"users"});
  cr_expect(stage.merge({{"users", "edited rows"}}).empty());
  cr_expect_eq(stage.read().at("users"), "edited rows");
}

Test(merge, a_file_of_the_application_is_removed_only_if_it_is_named) {
  const MergeStage stage;
  stage.merge({{"index", "1"}});
  for (const char* each : {"up/a", "up/b", "up/c"}) stage.write(each, "photo");
  stage.merge({{"index", "1"}, {"up/a", "photo"}, {"up/b", "photo"}, {"up/c", "photo"}});
  stage.merge({{"index", "1"}, {"up/b", "photo"}, {"up/c", "photo"}}, {""});
  cr_expect_eq(stage.read().size(), 4);
  stage.merge({{"index", "1"}}, {"up"});
  cr_expect(stage.read() == (Texts{{"index", "1"}, {"up/a", "photo"}}));
}

Test(merge, a_rollback_does_not_undo_an_edited_copy_of_the_applications_file) {
  const MergeStage stage;
  const auto rollBack = [&stage](const std::string& text) {
    apps::MergeJob job = stage.jobFor({{"users", text}});
    job.isRollback = true;
    apps::runMerge(job);
    return stage.read().at("users");
  };
  stage.merge({{"users", "seed"}});
  stage.write("users", "alice");
  stage.merge({{"users", "alice bob"}}, {"users"});
  stage.merge({{"users", "alice bob typo"}});
  cr_expect_eq(rollBack("alice bob"), "alice bob");
  cr_expect_eq(rollBack("seed"), "alice bob");
  stage.merge({{"users", "alice bob"}});
  stage.write("users", "alice bob rewritten");
  cr_expect_eq(rollBack("seed"), "alice bob rewritten");
  stage.merge({{"users", "seed"}}, {""});
  cr_expect_eq(stage.read().at("users"), "alice bob rewritten");
  stage.merge({{"users", "seed"}}, {"users"});
  cr_expect_eq(stage.read().at("users"), "seed");
  stage.write("users", "carol");
  stage.merge({{"users", "seed"}}, {"users"});
  cr_expect_eq(stage.read().at("users"), "carol");
}
