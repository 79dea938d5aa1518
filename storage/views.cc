#include "storage/views.h"

#include "base/duration.h"
#include "base/rfc3339.h"
#include "base/wall_clock.h"
#include "docker/merge_json.h"
#include "docker/mount_source.h"
#include "labels/words.h"
#include "storage/inventory.h"
#include "storage/jobs/directory_adoption.h"
#include "storage/jobs/dumps.h"
#include "storage/jobs/groups.h"
#include "storage/jobs/per_node_volumes.h"
#include "storage/jobs/targets.h"
#include "storage/model/loss.h"
#include "storage/model/pause_record.h"
#include "storage/model/plan.h"
#include "storage/replication/exclusions.h"
#include "storage/restarts.h"
#include "workloads/orchestrator/failover/fencing.h"

namespace storage {
namespace {

std::string shownTime(int64_t seconds) {
  return seconds > 1 ? base::timeText(seconds) : "";
}

const char* stateOf(const Site& site, const Volume& volume) {
  if (volume.removed) return "removed";
  if (const Handover* handover = site.volumes.handoverOf(volume))
    return handover->cause == Handover::Cause::failover ? "promoting" : "moving";
  if (volume.restore && !blocksRestore(volume)) return "restoring";
  if (volume.loss) return "lost";
  return volume.policy.isShared ? "shared" : "ready";
}

const char* kindOf(const Volume& volume) {
  if (volume.kind != Volume::Kind::volume) return volume.isDump() ? "dump" : "directory";
  return docker::isAnonymousVolume(volume.name) ? "anonymous" : "volume";
}

void addNestedMounts(const Site& site, const Volume& volume, std::vector<std::string>& warnings) {
  const replication::Exclusions excluded(exclusionsOf(volume));
  const std::vector<const Volume*> others = site.volumes.directoriesOn(volume.home);
  for (const std::string& mount : volume.directory.mounts) {
    const auto isIt = [&](const Volume* each) { return each->directory.realPath == mount; };
    if (!excluded.covers(pathInside(volume.directory, mount)) && std::ranges::none_of(others, isIt))
      warnings.push_back("its snapshots lack the file system at " + mount +
                         "; exclude that path, or run \"" +
                         protectCommand(site.peers.nameOf(volume.home) + ":" + mount) + "\"");
  }
}

void addFurtherSources(const Site& site, const Volume& dump, std::vector<std::string>& warnings) {
  size_t count = 0;
  for (const cluster::Node& node : site.context.nodes.nodes())
    count += dumpSourcesOn(site, node.id, dump.name).size();
  if (count > 1)
    warnings.push_back(
        "only one of its " + std::to_string(count) +
        " containers is dumped; if their data differs, give each its own service or project");
}

std::string lastErrorOf(const Volume& volume, const VolumeStatus& status) {
  std::string all = volume.policyError;
  if (!all.empty() && !volume.validLabels.empty() && volume.validLabels != volume.effectiveLabels())
    all += "; the last valid policy stays in force";
  std::set<std::string> seen;
  if (volume.loss) {
    const std::string& message = *seen.insert(lossMessage(volume, volume.loss->reason)).first;
    all.append(all.empty() ? "" : "; ").append(message);
  }
  for (const auto& [operation, error] : status.errors) {
    if (seen.insert(error).second)
      all.append(all.empty() ? "" : "; ").append(operation).append(": ").append(error);
  }
  return volume.removed ? "" : all;
}

// The home goes on writing during its delay, and a failover loses those writes.
std::string whyDelayPreventsFailover(const Site& site, const Volume& volume) {
  const std::optional<cluster::Node> home = site.peers.find(volume.home);
  const milliseconds delay = home ? site.orchestrator.lostAfter.of(home->id) : milliseconds(0);
  const milliseconds needed =
      delay + volume.policy.syncInterval + orchestrator::fencedWithin(site.healing);
  if (!home || delay.count() == 0 || !volume.policy.failsOver() || volume.policy.maxLoss >= needed)
    return {};
  return "its failover may be refused, because io.drover.lost-after of node " + home->name +
         " counts towards the loss; set io.drover.failover.max-loss to at least " +
         base::shortDuration(needed);
}

// `volume add` sets a daily schedule, and a user who labels the container later expects that to
// apply.
void addOverriddenSchedule(const Volume& volume, std::vector<std::string>& warnings) {
  const char* key = labels::snapshotScheduleLabel;
  const auto set = volume.overrides.find(key), given = volume.containerLabels.find(key);
  if (set == volume.overrides.end() || given == volume.containerLabels.end()) return;
  if (set->second != "24h" || given->second == "24h" || labels::meansOff(given->second)) return;
  warnings.push_back("its container's schedule " + given->second +
                     " is overridden by 24h; apply it with \"docker drover volume update " +
                     volume.name + " --label-rm " + key + "\"");
}

std::vector<std::string> warningsOf(const Site& site, const Volume& volume,
                                    const VolumeStatus& status) {
  std::vector<std::string> all;
  if (volume.removed) return all;
  for (const auto& [subject, warning] : status.warnings) all.push_back(warning);
  addOverriddenSchedule(volume, all);
  if (volume.isDirectory()) addNestedMounts(site, volume, all);
  if (volume.isDump()) addFurtherSources(site, volume, all);
  if (!site.peers.find(volume.home) && !volume.isDump())
    all.push_back(std::string("its home has left the cluster; use \"docker drover volume ") +
                  (volume.isDirectory() ? "restore --to-path\""
                   : volume.isExternal  ? "restore --to\""
                                        : "promote\""));
  if (site.peers.find(volume.home) && !site.peers.isUp(volume.home))
    all.push_back("its home, node " + site.peers.nameOf(volume.home) + ", is down");
  if (std::string why = whyNoTarget(site, volume.policy.backupTarget); !why.empty())
    all.push_back(std::move(why));
  else if (volume.policy.backups.isOn() && targetNamed(site, volume.policy.backupTarget).isReadOnly)
    all.push_back("it gets no backups, because target " + volume.policy.backupTarget +
                  " is read-only");
  if (const std::string nodes = otherWritingNodes(site, volume);
      !nodes.empty() && !volume.policy.isShared)
    all.push_back(
        "containers on " + nodes + " write to it, but its snapshots are taken on node " +
        site.peers.nameOf(volume.home) +
        "; they are not paused, and their data is missing unless it is on shared storage");
  if (volume.policy.failsOver() && site.context.nodes.nodes().size() < 3)
    all.emplace_back("failover needs at least three nodes");
  if (std::string why = whyDelayPreventsFailover(site, volume); !why.empty())
    all.push_back(std::move(why));
  for (const std::string& node : volume.nodesWith(Role::diverged))
    all.push_back("node " + site.peers.nameOf(node) +
                  " has a copy from before the failover, which is not saved yet");
  return all;
}

std::vector<std::string> keysOf(const std::map<std::string, std::string>& places) {
  std::vector<std::string> keys;
  keys.reserve(places.size());
  for (const auto& [key, value] : places) keys.push_back(key);
  return keys;
}

}  // namespace

api::VolumeStatus shownVolume(const Site& site, const Volume& volume) {
  const VolumeStatus status = site.reports.of(volume);
  const labels::Labels policy =
      volume.validLabels.empty() ? volume.effectiveLabels() : volume.validLabels;
  api::VolumeStatus shown;
  shown.name = volume.name;
  shown.id = volume.id;
  shown.kind = kindOf(volume);
  // A dump without labels has no command to run.
  if (!volume.removed && !volume.policy.snapshots.isOn() && !volume.policy.backups.isOn() &&
      !(volume.isDump() && volume.containerLabels.empty()))
    shown.protect = protectCommand(volume.name);
  shown.home = site.peers.nameOf(volume.home);
  shown.epoch = volume.epoch;
  shown.state = stateOf(site, volume);
  shown.policy.insert(policy.begin(), policy.end());
  for (const Volume& each : snapshotGroupOf(site, volume)) shown.group.push_back(each.name);
  std::ranges::sort(shown.group);
  for (const std::string& node : volume.nodesWith(Role::replica)) {
    const int64_t synced = status.syncedAt.contains(node) ? status.syncedAt.at(node) : 0;
    const int64_t age =
        synced ? std::max<int64_t>(base::unixTime<milliseconds>() - synced, 0) / 1000 : -1;
    shown.replicas.push_back({site.peers.nameOf(node), shownTime(synced / 1000), age});
  }
  shown.lastSnapshot = shownTime(status.lastSnapshot);
  shown.lastBackup = shownTime(status.lastBackup);
  shown.lastVerify = shownTime(status.lastVerify);
  shown.lastBackupCheck = shownTime(status.lastTargetCheck);
  shown.lastVerifiedRestore = shownTime(status.lastDrill);
  shown.backupPath = volume.policy.backupTarget.empty() ? "" : backupPathOf(volume);
  shown.lastPauseMs = status.pauseMs;
  shown.lastSentBytes = static_cast<int64_t>(status.sentBytes);
  shown.removedAt = shownTime(volume.removed & UINT32_MAX);
  shown.lastError = lastErrorOf(volume, status);
  shown.warnings = warningsOf(site, volume, status);
  return shown;
}

std::vector<api::VolumeStatus> shownVolumes(const Site& site, bool areRemoved) {
  std::vector<api::VolumeStatus> all;
  for (const auto& [id, volume] : site.volumes.all()) {
    if ((volume.removed != 0) == areRemoved) all.push_back(shownVolume(site, volume));
  }
  std::ranges::stable_sort(all, {}, &api::VolumeStatus::name);
  return all;
}

api::SnapshotList shownSnapshots(const Site& site, const SnapshotList& snapshots,
                                 const std::vector<std::string>& warnings) {
  api::SnapshotList list{{}, warnings, {}, {}};
  for (const Snapshot& each : snapshots) {
    std::vector<std::string> nodes = keysOf(each.onNodes);
    for (std::string& node : nodes) node = site.peers.nameOf(node);
    std::ranges::sort(nodes);
    list.snapshots.push_back({.id = each.id,
                              .name = each.name,
                              .time = base::rfc3339(milliseconds(each.timeMs)),
                              .lackedBy = each.lackedBy,
                              .size = each.size,
                              .isDiverged = each.isDiverged,
                              .isManual = each.isManual,
                              .nodes = nodes,
                              .targets = keysOf(each.onTargets),
                              .damagedOn = keysOf(each.damagedOn)});
  }
  return list;
}

std::vector<std::string> storageWarnings(const Site& site) {
  std::vector<std::string> all;
  for (const auto& [id, volume] : site.volumes.all()) {
    const VolumeStatus status = site.reports.of(volume);
    std::vector<std::string> own = warningsOf(site, volume, status);
    if (std::string error = lastErrorOf(volume, status); !error.empty()) own.push_back(error);
    for (const std::string& each : own) all.push_back("volume " + volume.name + ": " + each);
  }
  for (const UnprotectedDirectory& each : unprotectedDirectories(site)) {
    if (!each.isSkipped)
      all.push_back("directory " + each.name + " has no snapshots: " + each.reason);
  }
  return all;
}

// A new replica gets the snapshots with the next one that it takes.
std::string whyNodeIsNeeded(const Site& site, const std::string& node) {
  std::string names;
  for (const auto& [id, volume] : site.volumes.all()) {
    const bool isKeeper =
        volume.holders.contains(node) ? !volume.hasRole(node, Role::released) : volume.home == node;
    const bool hasOwn =
        volume.hasRole(node, Role::replica) ? volume.nodesWith(Role::replica).size() == 1 : true;
    if (isKeeper && hasOwn && !volume.removed &&
        (site.reports.of(volume).lastSnapshot > 0 || volume.home == node ||
         volume.hasRole(node, Role::diverged)))
      names += (names.empty() ? "" : ", ") + volume.name;
  }
  return names.empty()
             ? ""
             : "node " + site.peers.nameOf(node) +
                   " may have the only copy of data or snapshots of these volumes: " + names +
                   "; see \"docker drover volume snapshots\", and use --force to remove it anyway";
}

std::string shownContainer(const Site& site, const catalog::ContainerIndex::Entry& container,
                           std::string inspection) {
  if (container.second.volumes.empty() && container.second.binds.empty()) return inspection;
  if (const cluster::Record* pauses = site.context.records.find(
          container.second.owner, std::string(pauseRecords) + container.first))
    inspection = docker::maskedInspection(
        std::move(inspection), pauses->value.ends_with('-') || container.second.state != "paused");
  const std::string* policy = keptRestartPolicy(site.volumes, container);
  std::optional<docker::JsonObject> whole =
      policy ? docker::JsonObject::parse(inspection) : std::nullopt;
  std::optional<docker::JsonObject> host =
      whole ? docker::JsonObject::parse(whole->find("HostConfig")) : std::nullopt;
  if (!host || host->find("RestartPolicy").find("\"no\"") == std::string_view::npos)
    return inspection;
  host->set("RestartPolicy", *policy);
  whole->set("HostConfig", host->text());
  return whole->text();
}

std::string shownEngineVolumes(const Site& site, const std::string& node, std::string list) {
  std::optional<docker::JsonObject> whole =
      site.volumes.all().empty() ? std::nullopt : docker::JsonObject::parse(list);
  auto elements = whole ? docker::jsonElements(whole->find("Volumes")) : std::nullopt;
  if (!elements) return list;
  std::erase_if(*elements, [&](std::string_view json) {
    const Volume* volume = site.volumes.named(base::text(base::parseJson(json), "Name"));
    return volume && (volume->isLeftOn(node) || (volume->policy.isShared && volume->home != node));
  });
  whole->set("Volumes", docker::jsonList(*elements));
  return whole->text();
}

std::string shownMissingVolume(const Volume& volume) {
  const rapidjson::Document definition = base::parseJson(volume.definition);
  base::JsonWriter json;
  json.object()
      .member("CreatedAt", shownTime(volume.created & UINT32_MAX))
      .member("Driver", base::text(definition, "Driver"));
  json.members("Labels", base::textMap(definition, "Labels"))
      .member("Mountpoint", "")
      .member("Name", volume.name);
  return json.members("Options", base::textMap(definition, "DriverOpts"))
      .member("Scope", "local")
      .endObject()
      .text();
}

scheduler::ManagedVolumes managedVolumes(const Site& site) {
  scheduler::ManagedVolumes all;
  for (const auto& [id, volume] : site.volumes.all()) {
    if (site.volumes.named(volume.name) != &volume || volume.kind != Volume::Kind::volume) continue;
    scheduler::ManagedVolume& managed = all[volume.name] = {
        volume.home, volume.policy.isShared,
        site.volumes.isHeld(volume) || (volume.loss && !site.volumes.handoverOf(volume)),
        volume.policy.failsOver(), volume.policy.moves};
    managed.isLost = volume.loss && !volume.restore && !site.volumes.handoverOf(volume);
    for (const std::string& node : volume.nodesWith(Role::replica)) {
      if (node != volume.home && !volume.isExternal) managed.standby = site.peers.nameOf(node);
    }
    if (!volume.policy.moves) continue;
    const VolumeStatus status = site.reports.of(volume);
    if (status.errors.contains("move")) managed.whyItStays = status.errors.at("move");
  }
  return all;
}

void addStorageMetrics(const Site& site) {
  using Series = std::map<base::MetricRegistry::Labels, double>;
  auto add = [&site](const char* name, const char* help, auto collect) {
    site.context.metrics.gaugeSet(name, help, [&site, collect] {
      Series series;
      for (const auto& [id, volume] : site.volumes.all()) {
        if (site.isHome(volume)) collect(volume, site.reports.of(volume), series);
      }
      return series;
    });
  };
  auto figure = [](int64_t VolumeStatus::*field, double unit) {
    return [field, unit](const Volume& volume, const VolumeStatus& status, Series& series) {
      series[{{"volume", volume.name}}] = static_cast<double>(status.*field) * unit;
    };
  };
  add("drover_volume_last_snapshot_timestamp_seconds",
      "Time of the last snapshot of a volume whose home is this node, or 0.",
      figure(&VolumeStatus::lastSnapshot, 1));
  add("drover_volume_last_backup_timestamp_seconds",
      "Time of the last backup of a volume whose home is this node, or 0.",
      figure(&VolumeStatus::lastBackup, 1));
  add("drover_volume_last_verified_restore_timestamp_seconds",
      "Time of the last successful restore drill of a volume whose home is this node, or 0.",
      figure(&VolumeStatus::lastDrill, 1));
  add("drover_volume_pause_seconds",
      "How long the volume's containers were paused for its last sync.",
      figure(&VolumeStatus::pauseMs, 0.001));
  add("drover_volume_replica_age_seconds", "Age of the data in a replica of the volume.",
      [&site](const Volume& volume, const VolumeStatus& status, Series& series) {
        for (const auto& [node, time] : status.syncedAt) {
          if (volume.hasRole(node, Role::replica))
            series[{{"volume", volume.name}, {"node", site.peers.nameOf(node)}}] =
                static_cast<double>(base::unixTime<milliseconds>() - time) / 1000;
        }
      });
}

}  // namespace storage
