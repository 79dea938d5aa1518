// What keeps a volume protected: its policy, its retention, its status and its drills.

#include <criterion/criterion.h>

#include <array>
#include <fstream>

#include "storage/model/drill.h"
#include "storage/model/snapshot.h"
#include "storage/model/status.h"

namespace {

using namespace storage;

std::string expiredIds(const SnapshotList& all, std::vector<labels::Retention> retentions,
                       int64_t manualSinceMs = INT64_MAX) {
  std::string ids;
  for (const Snapshot& each : expiredSnapshots(all, retentions, manualSinceMs)) ids += each.id;
  return ids;
}

SnapshotList threeSnapshots() {
  SnapshotList all;
  for (const char* id : {"a", "b", "c"})
    all.push_back({.id = id, .timeMs = std::ssize(all) * 60'000, .onNodes = {{"n1", id}}});
  return all;
}

}  // namespace

Test(storage_protection, contradictory_labels_leave_the_last_valid_policy_in_force) {
  Volume volume;
  volume.name = volume.backupId = "data";
  volume.containerLabels = {{"io.drover.backup.target", "offsite"},
                            {"io.drover.failover.max-loss", "5m"}};
  volume = decodeVolume("v1", encodeVolume(volume)).value_or(Volume());
  volume.containerLabels["io.drover.failover.max-loss"] = "1m";
  for (int edit = 0; edit < 2; edit++)
    volume = decodeVolume("v1", encodeVolume(volume)).value_or(Volume());
  cr_expect(volume.policy.backupTarget == "offsite" &&
            volume.policy.maxLoss == std::chrono::minutes(5));
  cr_expect(whyUnprotected(volume, {}).contains("at least twice"));
}

Test(storage_protection, a_stored_loss_and_a_group_restore_open_whole) {
  std::string stored;
  std::getline(std::ifstream(DROVER_SOURCE_DIR "/test/corpus/storage/volume-in-group"), stored);
  const std::optional<Volume> volume = decodeVolume("v1", stored);
  cr_assert(volume && volume->loss && volume->restore);
  cr_expect(volume->loss->isFinal && volume->restore->acceptsHome &&
            volume->companions.contains("v2"));
  cr_expect(encodeVolume(*volume) == stored);
}

Test(storage_protection, retention_spares_manual_damaged_and_the_last_whole_snapshots) {
  const labels::Retention one{.last = 1}, two{.last = 2};
  SnapshotList all = threeSnapshots();
  cr_expect(expiredIds(all, {one}) == "ba" && expiredIds(all, {one, two}) == "a");
  all[1].isManual = true;
  cr_expect(expiredIds(all, {one}, 60'000) == "a" && expiredIds(all, {one}, 60'001) == "ba");
  all = threeSnapshots();
  all[2].lackedBy = "log";
  cr_expect(expiredIds(all, {one}) == "a" && findSnapshot(all, "latest")->id == "b");
  all = threeSnapshots();
  all[2].onNodes.swap(all[2].damagedOn);
  cr_expect(expiredIds(all, {one}) == "a" && findSnapshot(all, "latest")->id == "b");
}

Test(storage_protection, the_data_that_a_rollback_has_replaced_is_not_the_newest_snapshot) {
  SnapshotList all = threeSnapshots();
  all[2].name = "before-restore-20260131-120000";
  cr_expect(findSnapshot(all, "latest")->id == "b" && findSnapshot(all, all[2].name)->id == "c");
}

Test(storage_protection, a_backup_counts_only_for_its_own_target) {
  VolumeStatus status;
  status.target = "old";
  status.lastBackup = 10;
  status.lastDrill = 11;
  followTarget(status, "old", 20);
  cr_expect(status.lastBackup == 10 && inEpoch(status, 2).lastDrill == 11);
  followTarget(status, "new", 30);
  cr_expect(status.lastBackup == 0 && status.lastDrill == 0 && status.targetSince == 30);
}

Test(storage_protection, a_drill_reaches_no_data_socket_or_network_of_the_original) {
  const rapidjson::Document original = base::parseJson(R"({"Image":"sha256:1",
    "Config":{"Env":["A=1"],"Labels":{"io.drover.lb.web.host":"a"},"Healthcheck":{"Test":["CMD-SHELL","ok"]}},
    "HostConfig":{"Privileged":true,"NetworkMode":"host","PidMode":"host","ShmSize":5},
    "Mounts":[{"Type":"volume","Name":"data","Destination":"/data","RW":true},
              {"Type":"volume","Name":"other","Destination":"/other","RW":true},
              {"Type":"bind","Source":"/srv/uploads","Destination":"/uploads","RW":true},
              {"Type":"bind","Source":"/var/run/docker.sock","Destination":"/docker.sock"},
              {"Type":"bind","Source":"/run/postgresql","Destination":"/run/postgresql"},
              {"Type":"bind","Source":"/srv/sock","Destination":"/var/run/mysqld"},
              {"Type":"bind","Source":"/srv/password","Destination":"/run/config/password"},
              {"Type":"bind","Source":"/run/drover/tasks/1/0","Destination":"/run/secrets/a"}]})");
  const rapidjson::Document copy =
      base::parseJson(drillContainerBody(original, {{"data", "scratch"}}));
  const rapidjson::Value& host = base::child(copy, "HostConfig");
  std::string sources;
  for (const rapidjson::Value& each : base::elements(host, "Mounts"))
    sources.append(base::text(each, "Source")).append(" ");
  cr_expect(sources == "scratch /srv/password /run/drover/tasks/1/0 ", "%s", sources.c_str());
  cr_expect(base::text(host, "NetworkMode") == "none" && base::number(host, "ShmSize") == 5);
  cr_expect(!base::member(host, "Privileged") && !base::member(host, "PidMode") &&
            !base::member(copy, "Labels"));
  cr_expect(healthCommandOf(original) == (std::vector<std::string>{"/bin/sh", "-c", "ok"}));
}
