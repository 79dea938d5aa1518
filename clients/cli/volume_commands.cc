// volume.

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <sstream>

#include "base/duration.h"
#include "base/size.h"
#include "base/wall_clock.h"
#include "clients/api/storage.h"
#include "clients/cli/jobs.h"
#include "docker/mount_source.h"

namespace cli {
namespace {

struct SnapshotReference {
  std::string volume;
  std::string snapshot;  // empty if none is named
};

SnapshotReference parseSnapshotReference(const std::string& text) {
  // The path of a directory can have an @ too.
  const bool isPath = text.find('/') < text.find('@');
  const size_t at = isPath ? text.rfind('@') : text.find('@');
  if (at == text.npos || (isPath && text.find('/', at) != text.npos)) return {text, ""};
  if (at == 0 || at + 1 == text.size())
    throw UsageError("\"" + text + "\" must have the form VOLUME@SNAPSHOT");
  return {text.substr(0, at), text.substr(at + 1)};
}

// The API takes a directory or a dump by its ID, because its name has slashes.
std::string pathSegment(Context& context, const std::string& volume) {
  if (volume.empty()) throw UsageError("the volume's name is empty");
  if (!volume.contains('/')) return escaped(volume);
  const std::string name = volume.substr(0, volume.find_last_not_of('/') + 1);
  for (const char* list : {"/drover/volumes", "/drover/volumes?removed=1"}) {
    const auto all = context.client.get<std::vector<api::VolumeStatus>>(list);
    const api::VolumeStatus* last = nullptr;
    for (const api::VolumeStatus& each : all) {
      if (each.name == name && (!last || each.removedAt > last->removedAt)) last = &each;
    }
    if (last) return last->id;
  }
  throw std::runtime_error(volume + " has no storage policy; see \"docker drover volume ls\"");
}

std::string volumePath(Context& context, const std::string& volume, const char* action) {
  return "/drover/volumes/" + pathSegment(context, volume) + "/" + action;
}

std::string snapshotPath(Context& context, const SnapshotReference& reference) {
  return volumePath(context, reference.volume, "snapshots/") + escaped(reference.snapshot);
}

auto timeAgoField(std::string api::VolumeStatus::*member) {
  return [member](const api::VolumeStatus& volume) -> std::string {
    const std::optional<int64_t> time = base::parseTime(volume.*member, 0);
    return time ? base::ageOf(base::unixTime() - *time) + " ago" : "";
  };
}

std::string replicasWithAges(const api::VolumeStatus& volume) {
  Words replicas;
  for (const api::Replica& each : volume.replicas)
    replicas.push_back(each.node + " (" +
                       (each.ageSeconds >= 0 ? base::ageOf(each.ageSeconds) : "not synced") + ")");
  return joined(replicas);
}

// Prints the volume's warnings with its name.
void printVolumeWarnings(Context& context, const api::VolumeStatus& volume) {
  for (const std::string& each : volume.warnings)
    printWarnings(context, {"volume " + volume.name + ": " + each});
}

int listVolumes(Context& context) {
  // Scripts act on every name that they get.
  const bool isForScript = context.has("quiet") || context.value("format", "table") != "table";
  const bool showsAll = context.has("all") || !isForScript;
  const auto all = context.client.get<std::vector<api::VolumeStatus>>(
      context.has("removed") ? "/drover/volumes?removed=1"
      : showsAll             ? "/drover/volumes?all=1"
                             : "/drover/volumes");
  Columns<api::VolumeStatus> columns{
      {"NAME", &api::VolumeStatus::name, SIZE_MAX},
      {"HOME", &api::VolumeStatus::home},
      {"STATE", &api::VolumeStatus::state},
      {"REPLICAS", replicasWithAges},
      {"LAST SNAPSHOT", timeAgoField(&api::VolumeStatus::lastSnapshot)},
      {"LAST BACKUP", timeAgoField(&api::VolumeStatus::lastBackup)},
      {"VERIFIED RESTORE", timeAgoField(&api::VolumeStatus::lastVerifiedRestore)},
      {"ERROR", &api::VolumeStatus::lastError}};
  if (context.has("removed")) {
    // A new volume can have the same name.
    columns.insert(columns.begin() + 1, {"ID", &api::VolumeStatus::id, SIZE_MAX});
    columns.insert(columns.end() - 1, {"REMOVED", timeAgoField(&api::VolumeStatus::removedAt)});
  }
  if (std::ranges::any_of(all,
                          [](const api::VolumeStatus& each) { return !each.protect.empty(); })) {
    columns.insert(columns.end() - 1, {"CONTAINERS", &api::VolumeStatus::containers, 30});
    columns.insert(columns.end() - 1, {"PROTECT WITH", &api::VolumeStatus::protect, SIZE_MAX});
  }
  printList(context, all.items(), columns);
  if (context.has("quiet") || context.has("filter") || context.value("format", "table") != "table")
    return exitSuccess;
  for (const api::VolumeStatus& each : all) printVolumeWarnings(context, each);
  return exitSuccess;
}

std::string withLabelPrefix(const std::string& key) {
  return key.starts_with("io.drover.") ? key : "io.drover." + key;
}

std::map<std::string, std::string> givenLabels(const Context& context, const char* option) {
  std::map<std::string, std::string> given;
  for (const std::string& each : context.values(option)) {
    auto [key, value] = splitPair(each);
    given[withLabelPrefix(key)] = std::move(value);
  }
  return given;
}

bool hasSchedule(Context& context, const std::string& name) {
  const auto all = context.client.get<std::vector<api::VolumeStatus>>("/drover/volumes");
  return std::ranges::any_of(all, [&](const api::VolumeStatus& each) {
    return each.name == name && each.protect.empty();
  });
}

int addVolume(Context& context) {
  const std::string& name = context.operands[0];
  std::map<std::string, std::string> given = givenLabels(context, "label");
  const size_t colon = name.find(':');
  if (name.starts_with('/') || name.starts_with('.') ||
      (colon != name.npos && name[colon + 1] != '/'))
    throw UsageError("name a directory as NODE:PATH, with an absolute path");
  const std::string listedName =
      colon == name.npos ? name
                         : name.substr(0, colon + 1) + docker::cleanSource(name.substr(colon + 1));
  if (!given.contains("io.drover.backup.target") && !hasSchedule(context, listedName))
    given.emplace("io.drover.snapshot.schedule", "24h");
  const auto volume =
      colon == name.npos
          ? context.client.post<api::VolumeStatus>(
                volumePath(context, name, "update"),
                base::encodeRequest(api::VolumeUpdate{given, {}}))
          : context.client.post<api::VolumeStatus>(
                "/drover/directories", base::encodeRequest(api::NewDirectory{
                                           name.substr(0, colon), name.substr(colon + 1), given}));
  printVolumeWarnings(context, volume);
  if (!printedAsJson(context, volume.sent)) context.out << printable(volume.name) << "\n";
  return exitSuccess;
}

int removeProtection(Context& context) {
  const std::string path = "/drover/volumes/" + pathSegment(context, context.operands[0]);
  confirm(context, "End the protection of " + context.operands[0] +
                       "? Its snapshots are deleted after storage_keep_removed. Its files and its "
                       "backups stay.");
  context.client.call({"DELETE", path});
  context.out << context.operands[0] << "\n";
  return exitSuccess;
}

int updateVolume(Context& context) {
  const std::map<std::string, std::string> added = givenLabels(context, "label-add");
  Words removed;
  for (const std::string& each : context.values("label-rm"))
    removed.push_back(withLabelPrefix(each));
  if (added.empty() && removed.empty()) throw UsageError("--label-add or --label-rm is required");
  const auto volume = context.client.post<api::VolumeStatus>(
      volumePath(context, context.operands[0], "update"),
      base::encodeRequest(api::VolumeUpdate{added, removed}));
  printVolumeWarnings(context, volume);
  if (!printedAsJson(context, volume.sent)) context.out << context.operands[0] << "\n";
  return exitSuccess;
}

int snapshotVolume(Context& context) {
  const api::NewSnapshot asked{context.value("name"), context.has("backup"), context.has("only")};
  return runJob(context, volumePath(context, context.operands[0], "snapshots"),
                base::encodeRequest(asked));
}

std::string snapshotTime(const api::Snapshot& snapshot) {
  const std::optional<int64_t> time = base::parseTime(snapshot.time, 0);
  return time ? dateOf(static_cast<uint64_t>(*time)) : "";
}

std::string snapshotProblem(const api::Snapshot& snapshot) {
  if (!snapshot.damagedOn.empty()) return "damaged on " + joined(snapshot.damagedOn);
  return snapshot.lackedBy.empty() ? "" : "incomplete: " + snapshot.lackedBy + " lacks it";
}

int listSnapshots(Context& context) {
  const auto list = context.client.get<api::SnapshotList>(volumePath(
      context, context.operands[0], context.has("backups") ? "snapshots?backups=1" : "snapshots"));
  Columns<api::Snapshot> columns{
      {"ID", &api::Snapshot::id},
      {"NAME", &api::Snapshot::name},
      {"CREATED", snapshotTime},
      {"SIZE", [](const api::Snapshot& each) { return base::shortSize(each.size); }},
      {"NODES", &api::Snapshot::nodes}};
  if (context.has("backups")) columns.push_back({"TARGETS", &api::Snapshot::targets});
  columns.push_back(
      {"DIVERGED", [](const api::Snapshot& each) { return each.isDiverged ? "yes" : ""; }});
  if (std::ranges::any_of(list.snapshots,
                          [](const api::Snapshot& each) { return !snapshotProblem(each).empty(); }))
    columns.push_back({"PROBLEM", snapshotProblem});
  printList(context, list.items(list.snapshots), columns);
  printWarnings(context, list.warnings);
  if (list.dumpOutput) {
    context.err << "The last dump failed with these messages:\n";
    std::istringstream lines(*list.dumpOutput);
    for (std::string line; std::getline(lines, line);)
      context.err << "  " << printable(line) << "\n";
  }
  if (list.loadCommand && !list.snapshots.empty() && !context.has("quiet") &&
      !context.has("format")) {
    context.err << "To load the newest dump, stop the application and run:\n";
    std::istringstream lines(*list.loadCommand);
    for (std::string line; std::getline(lines, line);) context.err << printable(line) << "\n";
  }
  return exitSuccess;
}

int forgetSnapshot(Context& context) {
  const SnapshotReference reference = parseSnapshotReference(context.operands[0]);
  if (reference.snapshot.empty()) throw UsageError("name the snapshot: VOLUME@SNAPSHOT");
  confirm(context, "Delete snapshot " + reference.snapshot + " of volume " + reference.volume +
                       (context.has("backups") ? " from every node and backup target?"
                                               : " from every node? Its backups are kept."));
  context.client.call(
      {"DELETE", snapshotPath(context, reference) + (context.has("backups") ? "?backups=1" : "")});
  context.out << context.operands[0] << "\n";
  return exitSuccess;
}

// Returns "volume NAME", or "volumes A, B" for a group.
std::string rolledBackVolumes(Context& context, const std::string& volume) {
  if (context.has("only") || context.has("force")) return "volume " + volume;
  const auto all = context.client.get<std::vector<api::VolumeStatus>>("/drover/volumes");
  for (const api::VolumeStatus& each : all) {
    if (each.name == volume && each.group.size() > 1)
      return "volumes " + printable(joined(each.group));
  }
  return "volume " + volume;
}

int restoreVolume(Context& context) {
  const auto [volume, snapshot] = parseSnapshotReference(context.operands[0]);
  if (!snapshot.empty() && context.has("at"))
    throw UsageError("use either VOLUME@SNAPSHOT or --at, not both");
  // An unset shell variable must not turn a copy into a rollback, or select another snapshot.
  for (const char* option : {"at", "to", "to-path", "node"}) {
    if (givenText(context, option) == "")
      throw UsageError(std::string("--") + option + " is empty");
  }
  api::VolumeRestore asked{snapshot == "latest" ? "" : snapshot,
                           context.value("to"),
                           context.value("node"),
                           {},
                           context.has("only")};
  if (context.has("at")) asked.at.text = base::encodeJson(context.value("at"));
  asked.toPath = givenText(context, "to-path");
  if (!context.has("to") && !context.has("to-path")) {
    std::string source = snapshot.empty() ? "its latest snapshot" : "snapshot " + snapshot;
    if (context.has("at")) source += " as of " + context.value("at");
    confirm(context, "Replace the content of " + rolledBackVolumes(context, volume) + " with " +
                         source + "? The current content is saved in a snapshot first.");
  }
  return runJob(context, volumePath(context, volume, "restore"), base::encodeRequest(asked));
}

int exportVolume(Context& context) {
  SnapshotReference reference = parseSnapshotReference(context.operands[0]);
  if (reference.snapshot.empty()) reference.snapshot = "latest";
  if (&context.out == &std::cout && ::isatty(STDOUT_FILENO))
    throw std::runtime_error("cannot write an archive to a terminal; redirect the output");
  std::string target = snapshotPath(context, reference) + "/archive";
  if (context.operands.size() > 1) target += "?path=" + escaped(context.operands[1]);
  bool hasStarted = false;
  try {
    context.client.call({"GET", target}, [&](const base::Head&, std::string_view data) {
      hasStarted = true;
      if (!(context.out << data << std::flush)) throw std::runtime_error("cannot write the output");
    });
  } catch (const std::exception& error) {
    if (!hasStarted) throw;
    throw std::runtime_error("the archive of volume " + reference.volume +
                             " is incomplete: " + error.what());
  }
  return exitSuccess;
}

int verifyVolume(Context& context) {
  const std::string path = volumePath(context, context.operands[0], "verify");
  return runJob(context, path, base::encodeRequest(api::VolumeVerification{context.has("drill")}));
}

int acceptVolume(Context& context) {
  const std::string path = volumePath(context, context.operands[0], "accept");
  confirm(context, "Continue volume " + context.operands[0] +
                       " with the files that its node has now, even if there are none? Its replica "
                       "is saved in a snapshot first.");
  return runJob(context, path);
}

int moveVolume(Context& context) {
  const api::VolumeMove asked{context.operands[1]};
  return runJob(context, volumePath(context, context.operands[0], "move"),
                base::encodeRequest(asked));
}

int promoteReplica(Context& context) {
  if (!context.has("accept-loss"))
    throw UsageError(
        "--accept-loss is required: writes since the replica's last sync are lost. \"docker drover "
        "volume ls\" shows the age of each replica");
  const api::VolumePromotion asked{.node = context.value("node"), .acceptsLoss = true};
  return runJob(context, volumePath(context, context.operands[0], "promote"),
                base::encodeRequest(asked));
}

}  // namespace

Commands volumeCommands() {
  return {
      {"volume add",
       "VOLUME|NODE:PATH",
       "Give a volume or a directory of a node daily snapshots",
       {formatOption,
        {"-l,--label", "KEY=VALUE", "Set a storage label; the prefix io.drover. is optional",
         true}},
       addVolume},
      {"volume rm",
       "NODE:PATH|DUMP",
       "End the protection of a directory or a dump",
       {forceOption},
       removeProtection},
      {"volume ls", "", "List volumes, directories and dumps, and how they are protected",
       listOptions(
           {{"-a,--all", "", "Include unprotected data with --quiet or --format json too"},
            {"--removed", "", "List removed volumes that still have snapshots or backups"}}),
       listVolumes},
      {"volume update",
       "VOLUME",
       "Change the storage labels of a volume",
       {formatOption,
        {"--label-add", "KEY=VALUE", "Set a label; the prefix io.drover. is optional", true},
        {"--label-rm", "KEY", "Remove a label; the prefix io.drover. is optional", true}},
       updateVolume},
      {"volume snapshot", "VOLUME", "Take a snapshot of a volume and its group, and print its ID",
       jobOptions({{"--backup", "", "Also copy the snapshot to the volume's backup target"},
                   {"--name", "NAME", "Name the snapshot; named snapshots never expire"},
                   {"--only", "", "Leave out the other volumes of its group"}}),
       snapshotVolume},
      {"volume snapshots", "VOLUME", "List the snapshots of a volume, oldest first",
       listOptions({{"--backups", "", "Include the snapshots on backup targets"}}), listSnapshots},
      {"volume forget",
       "VOLUME@SNAPSHOT",
       "Delete a snapshot from every node",
       {{"--backups", "", "Also delete it from the backup targets"}, forceOption},
       forgetSnapshot},
      {"volume restore", "VOLUME[@SNAPSHOT]",
       "Roll a volume and its group back to a snapshot, or restore the snapshot to a new volume",
       jobOptions(
           {{"--at", "TIME",
             "Use the newest snapshot at or before a time, such as 2026-01-31T12:00:00Z or 2h"},
            forceOption,
            {"--node", "NODE", "Node on which to restore"},
            {"--only", "", "Leave the other volumes of its group unchanged"},
            {"--to", "NAME", "Create this volume, and leave the original unchanged"},
            {"--to-path", "PATH", "Restore into this empty or missing directory of the node"}}),
       restoreVolume},
      {"volume export",
       "VOLUME[@SNAPSHOT] [PATH]",
       "Write a snapshot, or a path relative to the volume's root, to stdout as a tar archive, or "
       "a dump as it is",
       {},
       exportVolume},
      {"volume verify", "VOLUME",
       "Check the integrity of a volume's replicas, snapshots and backups",
       jobOptions({{"--drill", "",
                    "Also restore the newest backup, and test a copy of the container on it"}}),
       verifyVolume},
      {"volume move", "VOLUME NODE", "Move a volume and its containers to another node",
       jobOptions(), moveVolume},
      {"volume promote", "VOLUME",
       "Continue from a replica if the volume is lost or its node is down",
       jobOptions(
           {{"--accept-loss", "", "Accept the loss of writes since the last sync (required)"},
            {"--node", "NODE", "Node whose replica to use"}}),
       promoteReplica},
      {"volume accept", "VOLUME", "Continue a lost volume with the files that its node has now",
       jobOptions({forceOption}), acceptVolume}};
}

}  // namespace cli
