// Which labels of a volume's writers make its policy.

#include <criterion/criterion.h>

#include <random>

#include "storage/jobs/writer_labels.h"

namespace {

using namespace storage;

constexpr const char* keepKey = "io.drover.snapshot.keep";
constexpr const char* targetKey = "io.drover.backup.target";
constexpr const char* scheduleKey = "io.drover.snapshot.schedule";

// The containers on one volume, and the droverd that watches them.
struct WrittenVolume {
  std::vector<User> writers;
  WriterLabels tracker;
  base::Time now;
  int64_t created = 0;

  labels::Labels policy() const { return tracker.result().labels; }
  void pass(std::chrono::seconds time) {
    now += time;
    tracker.observe(writers, now);
  }
  std::string create(const std::string& service, labels::Labels given, bool isOnce = false) {
    given.insert({{"com.docker.compose.project", "app"},
                  {"com.docker.compose.service", service},
                  {"com.docker.compose.container-number", "1"},
                  {"com.docker.compose.oneoff", isOnce ? "True" : "False"}});
    User& added = writers.emplace_back();
    added.created = ++created;
    added.id = added.name = std::to_string(created);
    added.labels = std::move(given);
    set(added.id, "created");
    return added.id;
  }
  std::string run(const std::string& service, labels::Labels given, bool isOnce = false) {
    std::string id = create(service, std::move(given), isOnce);
    set(id, "running");
    return id;
  }
  void set(const std::string& id, const std::string& state) {
    for (User& each : writers) {
      if (each.id == id) each.state = state;
    }
    pass(std::chrono::seconds(1));
  }
  void remove(const std::string& id) {
    set(id, "exited");
    std::erase_if(writers, [&id](const User& each) { return each.id == id; });
    pass(std::chrono::seconds(1));
  }
  void restartDroverd() {
    tracker = WriterLabels(tracker.result());
    pass(std::chrono::seconds(1));
  }
};

// A Compose project of three services, and what its file says.
struct RandomProject {
  WrittenVolume volume;
  std::mt19937 random;
  std::vector<std::string> services{"api", "db", "worker"};
  std::map<std::string, labels::Labels> file, applied;
  std::map<std::string, std::string> containers;  // by service

  explicit RandomProject(unsigned seed) : random(seed) {}

  labels::Labels randomLabels() {
    labels::Labels given;
    for (const char* key : {keepKey, targetKey, scheduleKey}) {
      if (random() % 2 == 0) given[key] = std::to_string(random() % 2);
    }
    return given;
  }
  // Compose creates the new container before it stops the old one, which can fail to be removed.
  void up() {
    std::ranges::shuffle(services, random);
    for (const std::string& service : services) {
      if (!containers.contains(service) || applied[service] != file[service]) {
        const std::string old = containers[service];
        containers[service] = volume.create(service, file[service]);
        volume.set(old, "exited");
        if (random() % 3 != 0) volume.remove(old);
        applied[service] = file[service];
      }
      volume.set(containers[service], "running");
    }
  }
  // Returns whether the policy stayed the same after each step.
  bool takeDown(bool removes) {
    const labels::Labels before = volume.policy();
    bool isSame = true;
    std::ranges::shuffle(services, random);
    for (const std::string& service : services) {
      volume.set(containers[service], "exited");
      if (removes) volume.remove(containers[service]);
      isSame = isSame && volume.policy() == before;
    }
    if (removes) containers.clear();
    volume.pass(std::chrono::hours(1));
    return isSame && volume.policy() == before;
  }
  // Whether the policy has each label of the file with one of its values, and no other label.
  bool followsFile() const {
    std::set<std::pair<std::string, std::string>> wanted;
    for (const auto& each : file) wanted.insert(each.second.begin(), each.second.end());
    const labels::Labels policy = volume.policy();
    return std::ranges::all_of(wanted,
                               [&](const auto& each) { return policy.contains(each.first); }) &&
           std::ranges::all_of(policy, [&](const auto& each) { return wanted.contains(each); });
  }
};

}  // namespace

Test(storage_writer_labels, the_writer_that_is_removed_last_does_not_decide) {
  WrittenVolume volume;
  const std::string worker = volume.run("worker", {{keepKey, "last=1"}, {targetKey, "far"}});
  const std::string db = volume.run("db", {{keepKey, "last=30"}});
  const labels::Labels expected{{keepKey, "last=30"}, {targetKey, "far"}};
  cr_expect(volume.policy() == expected);
  cr_expect(volume.tracker.result().overruled == "service app/worker");
  volume.remove(db);
  volume.restartDroverd();
  volume.remove(worker);
  volume.pass(std::chrono::hours(24));
  cr_expect(volume.policy() == expected);
}

Test(storage_writer_labels, a_project_that_was_down_over_a_restart_returns_with_its_policy) {
  WrittenVolume volume;
  const std::string db = volume.run("db", {{keepKey, "last=2"}, {targetKey, "far"}});
  volume.remove(volume.run("app", {{keepKey, "last=100"}}));
  volume.remove(db);
  volume.restartDroverd();
  volume.pass(std::chrono::hours(24));
  volume.run("app", {{keepKey, "last=100"}});
  cr_expect(volume.policy().contains(targetKey));
  volume.run("db", {{keepKey, "last=2"}, {targetKey, "far"}});
  volume.pass(std::chrono::hours(24));
  cr_expect(volume.policy().at(keepKey) == "last=100");
  volume.run("new", {{keepKey, "last=7"}});
  cr_expect(volume.policy().at(keepKey) == "last=7");
}

Test(storage_writer_labels, a_removed_writers_labels_expire_beside_a_labeled_one_that_runs) {
  for (const bool restarts : {false, true}) {
    WrittenVolume volume;
    const std::string old = volume.run("old", {{keepKey, "last=1"}, {targetKey, "far"}});
    const std::string successor = volume.run("new", {{keepKey, "last=2"}});
    volume.remove(old);
    if (restarts) volume.restartDroverd();
    volume.pass(std::chrono::minutes(9));
    volume.set(successor, "exited");
    volume.pass(std::chrono::hours(1));
    volume.set(successor, "running");
    cr_expect(volume.policy().contains(targetKey));
    volume.pass(std::chrono::minutes(1));
    cr_expect(volume.policy() == (labels::Labels{{keepKey, "last=2"}}));
  }
}

Test(storage_writer_labels, only_its_own_successor_ends_the_policy_of_the_last_labeled_writer) {
  WrittenVolume volume;
  volume.remove(volume.run("db", {{targetKey, "far"}}));
  volume.run("shell", {});
  volume.run("mover", {{"io.drover.volumes", "move"}});
  volume.run("db", {}, true);
  volume.run("migrate", {{keepKey, "last=1"}}, true);
  volume.pass(std::chrono::hours(24));
  cr_expect(volume.policy().contains(targetKey));
  volume.run("db", {});
  cr_expect(!volume.policy().contains(targetKey));
}

Test(storage_writer_labels, a_failed_update_and_an_old_one_off_container_change_nothing) {
  WrittenVolume volume;
  volume.run("db", {{keepKey, "last=1"}}, true);
  const std::string db = volume.run("db", {{keepKey, "last=30"}});
  const std::string failed = volume.run("db", {{keepKey, "last=2"}});
  volume.set(failed, "exited");
  const labels::Labels expected{{keepKey, "last=30"}};
  cr_expect(volume.policy() == expected);
  volume.remove(db);
  cr_expect(volume.policy() == expected);
  volume.remove(failed);
  volume.restartDroverd();
  cr_expect(volume.policy() == expected);
}

Test(storage_writer_labels, a_policy_changes_only_with_the_file_in_random_sequences) {
  for (unsigned seed = 1; seed <= 100; seed++) {
    RandomProject project(seed);
    for (int step = 0; step < 20; step++) {
      const labels::Labels before = project.volume.policy();
      const bool edits = step == 0 || project.random() % 2 == 0;
      if (edits) project.file[project.services.front()] = project.randomLabels();
      project.up();
      cr_assert(project.followsFile(), "seed %u, step %d", seed, step);
      cr_assert(edits || project.volume.policy() == before, "seed %u, step %d", seed, step);
      if (project.random() % 2 == 0)
        cr_assert(project.takeDown(project.random() % 2 == 0), "seed %u, step %d", seed, step);
    }
  }
}

// Between differing values of two other sources, the order is not stored.
Test(storage_writer_labels, a_restart_of_droverd_drops_no_label_in_random_sequences) {
  for (unsigned seed = 1; seed <= 100; seed++) {
    RandomProject project(seed);
    for (int step = 0; step < 20; step++) {
      project.file[project.services.front()] = project.randomLabels();
      project.up();
      project.volume.pass(WriterLabels::expireAfter);
      cr_assert(project.followsFile(), "seed %u, step %d", seed, step);
      if (project.random() % 2 == 0) project.takeDown(project.random() % 2 == 0);
      project.volume.restartDroverd();
      cr_assert(project.followsFile(), "seed %u, step %d", seed, step);
    }
  }
}
