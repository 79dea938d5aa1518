#pragma once

// Volumes with a storage policy, their snapshots and backups. Times are in RFC 3339, or empty.

#include "clients/api/common.h"

namespace api {

struct Replica {
  Text node, syncedAt;
  int64_t ageSeconds = 0;
  void fields(Fields& f) {
    f("Node", node)("SyncedAt", syncedAt)("AgeSeconds", ageSeconds, "-1 before its first sync.");
  }
};

struct VolumeStatus {
  Text name, id, kind, protect, home, state, backupPath, removedAt, lastError;
  Text lastSnapshot, lastBackup, lastVerify, lastBackupCheck, lastVerifiedRestore;
  uint64_t epoch = 0;
  TextMap policy;
  Texts group, warnings, containers;
  std::vector<Replica> replicas;
  int64_t lastPauseMs = 0, lastSentBytes = 0;
  void fields(Fields& f) {
    f("Name", name)("ID", id)("Home", home)("Epoch", epoch);
    f("State", state).oneOf("ready shared moving promoting restoring lost removed unprotected");
    f("Kind", kind).oneOf("volume anonymous directory dump");
    f("Policy", policy)("Group", group)("Replicas", replicas)("LastSnapshot", lastSnapshot);
    f("LastBackup", lastBackup)("LastVerify", lastVerify)("LastBackupCheck", lastBackupCheck);
    f("LastVerifiedRestore", lastVerifiedRestore)("BackupPath", backupPath);
    f("LastPauseMs", lastPauseMs)("LastSentBytes", lastSentBytes)("RemovedAt", removedAt);
    f("LastError", lastError)("Warnings", warnings);
    f("Containers", containers, "With `all`: the running containers that write to it.");
    f("Protect", protect, "The command that gives it snapshots, if it has no schedule.");
  }
};

struct VolumeUpdate {
  TextMap add;
  Texts remove;
  void fields(Fields& f) { f("Add", add, "Storage labels.")("Remove", remove); }
};

struct NewDirectory {
  Text node, path;
  TextMap labels;
  void fields(Fields& f) {
    f("Node", node).required();
    f("Path", path).required();
    f("Labels", labels, "Storage labels.");
  }
};

struct Snapshot {
  Text id, name, time, lackedBy;
  uint64_t size = 0;
  bool isDiverged = false, isManual = false;
  Texts nodes, targets, damagedOn;
  void fields(Fields& f) {
    f("ID", id)("Name", name)("Time", time)("Size", size)("Diverged", isDiverged)("Nodes", nodes);
    f("Targets", targets)("DamagedOn", damagedOn)("Manual", isManual);
    f("LackedBy", lackedBy, "A volume of the group that lacks this snapshot.");
  }
};

struct SnapshotList {
  std::vector<Snapshot> snapshots;
  Texts warnings;
  std::optional<Text> loadCommand, dumpOutput;
  void fields(Fields& f) {
    f("Snapshots", snapshots)("Warnings", warnings);
    f("LoadCommand", loadCommand, "For a dump: how to load it into a database.");
    f("DumpOutput", dumpOutput, "For admins: the end of the messages of a dump that has failed.");
  }
};

inline constexpr const char* withoutGroup = "Leaves out the other volumes of its group.";
inline constexpr const char* pointInTime = "A Unix time, a date, or a duration before now.";

struct NewSnapshot {
  Text name;
  bool backsUp = false, isAlone = false;
  void fields(Fields& f) { f("Name", name)("Backup", backsUp)("Only", isAlone, withoutGroup); }
};

struct VolumeRestore {
  Text snapshot, to, node;
  RawJson at;
  bool isAlone = false;
  std::optional<Text> toPath = {};
  void fields(Fields& f) {
    f("ToPath", toPath, "For admins: a directory on the node that is empty or does not exist.");
    f("Snapshot", snapshot)("At", at, pointInTime);
    f("To", to, "A new volume. Without it, the volume itself is rolled back.")("Node", node);
    f("Only", isAlone, withoutGroup);
  }
};

struct VolumeVerification {
  bool runsDrill = false;
  void fields(Fields& f) { f("Drill", runsDrill, "Also restores the newest backup as a test."); }
};

struct VolumeMove {
  Text node;
  void fields(Fields& f) { f("Node", node); }
};

struct VolumePromotion {
  Text node;
  bool acceptsLoss = false;
  void fields(Fields& f) { f("Node", node)("AcceptLoss", acceptsLoss); }
};

struct Job {
  Text id, kind, volume, state, progress, error, result;
  Texts warnings;
  void fields(Fields& f) {
    f("ID", id)("Kind", kind)("Volume", volume);
    f("State", state).oneOf("running done failed canceled");
    f("Progress", progress)("Error", error)("Result", result)("Warnings", warnings);
  }
};

struct BackupTarget {
  Text name, url;
  bool isReadOnly = false;
  TextMap options;
  void fields(Fields& f) {
    f("Name", name)("URL", url)("ReadOnly", isReadOnly)("Options", options);
  }
};

struct BackupLocation {
  Text url, credentials, hostKey, caCertificate;
  TextMap options;
  void fields(Fields& f) {
    f("URL", url)("Credentials", credentials)("HostKey", hostKey)("CACert", caCertificate);
    f("Options", options);
  }
};

struct NewBackupTarget : BackupLocation {
  Text name;
  void fields(Fields& f) { BackupLocation::fields(f("Name", name)); }
};

struct AddedBackupTarget {
  Text name;
  std::optional<Text> recoveryKey;
  void fields(Fields& f) { f("Name", name)("RecoveryKey", recoveryKey, "With the first target."); }
};

struct RecoveryKey {
  Text key;
  void fields(Fields& f) { f("RecoveryKey", key); }
};

struct ClusterRestore : BackupLocation {
  Text key;
  RawJson at;
  bool takesOver = false, onlyLists = false;
  void fields(Fields& f) {
    BackupLocation::fields(f);
    f("Key", key, "The recovery key.")("TakeOver", takesOver)("At", at, pointInTime);
    f("List", onlyLists, "Only lists the times of the saved states.");
  }
};

}  // namespace api
