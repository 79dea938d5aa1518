#include "labels/storage_policy.h"

#include <criterion/criterion.h>

#include "base/json.h"
#include "labels/decode.h"
#include "labels/keys.h"
#include "labels/storage_labels.h"
#include "labels/text.h"
#include "test/texts.h"

namespace {

// Reads "a=1; b=2", and adds the prefix io.drover. to keys that have none.
labels::Labels storageLabels(std::string_view list) {
  labels::Labels found;
  for (const labels::Part& each : labels::parts(list, ';')) {
    const size_t equals = each.text.find('=');
    const bool hasPrefix = each.text.starts_with("io.") || each.text.starts_with("com.");
    found.emplace((hasPrefix ? "" : "io.drover.") + std::string(each.text.substr(0, equals)),
                  each.text.substr(equals + 1));
  }
  return found;
}

labels::StoragePolicy storagePolicy(const char* list) {
  const labels::DecodedStorage decoded = labels::decodeStorage(storageLabels(list));
  cr_assert(!decoded.problem, "%s", list);
  return decoded.policy;
}

template <class Result>
void expectStorageOutcome(const Result& result, const char* list, const std::string& words) {
  std::string text = result.problem ? "error: " + result.problem->message() : "";
  for (const std::string& each : result.warnings) text.append("warning: ").append(each);
  cr_expect(words.empty() ? text.empty() : test::holds(text, words), "%s: %s", list, text.c_str());
}

labels::Decoded storageContainer(const char* list, const char* host = R"({"Binds":["data:/d"]})") {
  base::JsonWriter json;
  json.object().members("Labels", storageLabels(list)).raw("HostConfig", host);
  return labels::decode(json.endObject().text());
}

}  // namespace

Test(storage_policy, replicas_and_consistency_follow_the_other_labels) {
  using enum labels::Consistency;
  const std::tuple<const char*, size_t, labels::Consistency> cases[] = {
      {"", 0, pause},
      {"volumes=move; restore.from=a; snapshot.pre=sync", 0, pause},
      {"snapshot.schedule=1h", 1, pause},
      {"backup.target=x", 1, pause},
      {"replica.interval=1m", 1, pause},
      {"failover.max-loss=5m; replica.count=3", 3, pause},
      {"replica.count=0", 0, none},
      {"replica.count=0; snapshot.consistency= Stop", 0, stop},
      {"shared=yes; snapshot.schedule=1h", 0, none}};
  for (const auto& [list, replicas, consistency] : cases) {
    const labels::StoragePolicy policy = storagePolicy(list);
    cr_expect(policy.replicas == replicas && policy.consistency == consistency, "%s", list);
  }
}

Test(storage_policy, backups_are_daily_once_there_is_a_target) {
  cr_expect_eq(storagePolicy("backup.target= Off_site.1").backupTarget, "Off_site.1");
  cr_expect_eq(storagePolicy("backup.target=x").backups.nextAfter(0, 0), 86'400);
  cr_expect(!storagePolicy("backup.target=x; backup.schedule=off").backups.isOn());
  cr_expect(!storagePolicy("backup.schedule=1h").backups.isOn());
}

Test(storage_policy, failover_implies_moves_and_an_interval) {
  const labels::StoragePolicy on = storagePolicy("failover.max-loss=1d");
  cr_expect(on.moves && on.syncInterval.count() == 60'000 && on.maxLoss.count() == 86'400'000);
  const labels::StoragePolicy off = storagePolicy("failover.max-loss=Off");
  cr_expect(!off.failsOver() && !off.moves && off.syncInterval.count() == 0);
}

Test(storage_policy, the_source_of_a_restore_is_split) {
  const labels::StoragePolicy policy = storagePolicy("restore.from= app_data @ v1.2");
  cr_expect(policy.restoreVolume == "app_data" && policy.restoreSnapshot == "v1.2");
}

Test(storage_policy, only_policy_labels_are_selected) {
  cr_expect(
      labels::storageLabelsOf(storageLabels("snapshot.pre=x; volumes=empty; lock=1")).empty());
  cr_expect(labels::storageLabelsOf(storageLabels("volumes= Move; shared=1; backup.target=x")) ==
            storageLabels("volumes=move; shared=1; backup.target=x"));
}

Test(storage_policy, volume_labels_are_checked) {
  const std::pair<const char*, const char*> cases[] = {
      {"lock=true; node=a; com.example=1; volumes=keep", ""},
      {"snapshot.schedul=1h", "did you mean io.drover.snapshot.schedule?"},
      {"replicas=2", "unknown label"},
      {"snapshot.pre=sync", "is a container label"},
      {"volumes=empty", "use keep or move"},
      {"snapshot.schedule=0 25 * * *", "error: io.drover.snapshot.schedule: at 3:"},
      {"snapshot.max-pause=100ms", ""},
      {"snapshot.max-pause=99ms", "from 100ms to 5m"},
      {"snapshot.max-pause=301s", "from 100ms to 5m"},
      {"backup.target=../x", "not a valid backup target name"},
      {"backup.keep=last=1", "warning: io.drover.backup.keep: has no effect"},
      {"replica.count=4", "from 0 to 3"},
      {"replica.interval=14s", "at least 15s"},
      {"replica.constraint=node.zon == a", "node.zone"},
      {"restore.from=a@", "not a valid snapshot name"},
      {"restore.from=-a", "not a valid volume name"},
      {"restore.from=a@b@c", "VOLUME@SNAPSHOT"},
      {"replica.count=0; snapshot.consistency=pause", "pause needs a replica"},
      {"replica.count=0; failover.max-loss=5m", "failover needs a replica"},
      {"failover.max-loss=0", "at least 30s"},
      {"failover.max-loss=2m", ""},
      {"failover.max-loss=119s", "use at least 120s"},
      {"failover.max-loss=30s; replica.interval=15s", "warning: io.drover.failover.max-loss"},
      {"failover.max-loss=45s; replica.interval=15s", ""},
      {"failover.max-loss=5m; snapshot.consistency=none", "consistency=none"},
      {"failover.max-loss=5m; snapshot.consistency=stop", "consistency=stop"},
      {"shared=true; replica.count=0; snapshot.consistency=stop", ""},
      {"shared=true; snapshot.consistency=pause", "error: io.drover.snapshot.consistency"},
      {"shared=true; failover.max-loss=5m", "error: io.drover.failover.max-loss"},
      {"shared=true; replica.count=1", "error: io.drover.replica.count"},
      {"shared=true; volumes=move", "error: io.drover.volumes"}};
  for (const auto& [list, words] : cases)
    expectStorageOutcome(labels::decodeVolumeLabels(storageLabels(list)), list, words);
}

Test(storage_policy, a_misspelled_label_of_a_volume_is_found) {
  for (const auto& [given, meant] : {std::pair("bakup.schedule=daily", "io.drover.backup.schedule"),
                                     {"locked=true", "io.drover.lock"},
                                     {"Node=a", "io.drover.node"}}) {
    const auto problem = labels::misspelledVolumeLabel(storageLabels(given));
    cr_expect(problem && test::holds(problem->message(), meant), "%s", given);
  }
  cr_expect(!labels::misspelledVolumeLabel(
      storageLabels("backup.schedule=daily; lock=true; per-node=1; com.example.bakup=1")));
}

Test(storage_policy, containers_are_checked_for_what_they_state) {
  const std::pair<const char*, const char*> cases[] = {
      {"failover.max-loss=40s; backup.keep=last=1", ""},
      {"volumes=move", ""},
      {"failover.max-loss=1m; replica.interval=1m", "at least twice"},
      {"failover.max-loss=5m; volumes=empty", "io.drover.volumes=empty"},
      {"snapshot.schedule=soon", "not a schedule"},
      {"snapshot.hook-timeout=0", "at least 1s"},
      {"snapshot.pre=['sync']", "not a JSON array"},
      {R"(snapshot.post=["sleep", 1])", "not a JSON array"},
      {"shared=true", "is a volume label"},
      {"restore.from=a", "is a volume label"},
      {"global=true; backup.target=x", "global container"},
      {"io.rancher.scheduler.global=true; volumes=move", "global container"},
      {"global=true; snapshot.pre=sync", ""},
      {"snapshot.consistency=stop", ""},
      {"snapshot.consistency=stop; com.docker.swarm.task.id=1", "for a service"}};
  for (const auto& [list, words] : cases) expectStorageOutcome(storageContainer(list), list, words);
  cr_expect(!storageContainer("volumes=move").policy.losesVolumes);
}

Test(storage_policy, mounts_and_restart_policies_draw_warnings) {
  const char* restarts = R"({"Binds":["data:/d"],"RestartPolicy":{"Name":"always"}})";
  const std::tuple<const char*, const char*, const char*> cases[] = {
      {"backup.target=x", "{}", "mounts no named volume"},
      {"backup.target=x", R"({"Binds":["data:/d","/srv:/s"]})", R"(bind mounts such as "/srv")"},
      {"snapshot.pre=sync", R"({"Binds":["/srv:/s"]})", ""},
      {"fence=strict; failover.max-loss=5m", restarts, ""},
      {"fence=strict; failover.max-loss=off", restarts, "use --restart no"}};
  for (const auto& [list, host, words] : cases)
    expectStorageOutcome(storageContainer(list, host), list, words);
}

Test(storage_policy, hooks_are_shell_commands_or_arrays) {
  using Command = std::vector<std::string>;
  const labels::SnapshotHooks hooks = labels::snapshotHooksOf(storageLabels(
      R"(snapshot.pre=[ "a", "b c" ]; snapshot.post=[ "$A" ] && b; snapshot.hook-timeout=2s)"));
  cr_expect(hooks.pre == (Command{"a", "b c"}));
  cr_expect(hooks.post == (Command{"/bin/sh", "-c", R"([ "$A" ] && b)"}));
  cr_expect_eq(hooks.timeout.count(), 2'000);
  const labels::SnapshotHooks bad = labels::snapshotHooksOf(
      storageLabels(R"(snapshot.pre=["a"; snapshot.post=b; snapshot.hook-timeout=x)"));
  cr_expect(bad.pre.empty() && !bad.post.empty() && bad.timeout.count() == 300'000);
}

Test(storage_policy, the_table_of_keys_has_every_container_label) {
  for (const labels::StorageKey& key : labels::storageKeys())
    cr_expect_eq(labels::findKey(key.name, labels::Where::containerLabel) == nullptr,
                 key.kind == labels::StorageKey::Kind::volume, "%s", key.name);
}
