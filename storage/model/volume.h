#pragma once

// A volume that has a storage policy: the object storage/<id>, in JSON. Nodes are named by their
// IDs, and times are seconds since 1970. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/catalog/object_kind.h"
#include "labels/storage_policy.h"

namespace storage {

// What a node keeps of a volume. The home needs no role.
enum class Role : uint8_t {
  replica,
  former,    // was the home until a move, and still has the volume under its name
  diverged,  // the same after a failover; its copy may be newer than the replica was
  archive,   // has snapshots, and a copy that is no longer updated
  released,  // may delete everything
};

struct Holder {
  Role role = Role::replica;
  int64_t keepsCopyUntil = 0;  // of an archive
  uint64_t sequence = 0;       // of the move's last sync, which a former home's files are equal to
  bool operator==(const Holder&) const = default;
};

// A container that is stopped for an operation, or recreated after it.
struct Follower {
  std::string id;
  bool ran = false;
  bool operator==(const Follower&) const = default;
};

// A change of the home. Volumes that share containers change it together. The first of them has
// this record, and the one edit that commits it decides for all.
struct Handover {
  enum class Phase : uint8_t { stopping, aborted, committed };
  enum class Cause : uint8_t { move, moveBack, failover };
  Phase phase = Phase::stopping;
  Cause cause = Cause::move;
  std::string from, to;
  std::vector<std::string> volumes;  // IDs, with this one first
  std::vector<Follower> containers;  // each after those that it uses
  uint64_t sequence = 0;             // of a move's last sync
  bool operator==(const Handover&) const = default;
};

struct Restore {
  // While `writing`, the volume is inconsistent, and the restore is repeated until it succeeds.
  enum class Phase : uint8_t { stopping, writing, done };
  Phase phase = Phase::stopping;
  std::string source;  // a volume's ID, which another cluster's backup may have
  std::string snapshot;
  std::string target = {};  // has the source's backups, if the source is not in this cluster
  bool isNew = false;       // the volume has no data of its own
  std::vector<Follower> containers = {};
  // The volumes of a group are rolled back together. Each has this record with the same ID, and
  // the edit that takes the first of them to `writing` decides for all.
  std::string id = {};
  std::vector<std::string> volumes = {};  // IDs
  bool acceptsHome = false;               // the volume was lost, and its copies are saved
  bool isWritten = false;                 // this one waits for the others
  bool operator==(const Restore&) const = default;
};

// The home no longer has the volume's data. Its copies stay as they are, and no container starts.
struct Loss {
  std::string reason;  // a clause, such as "it is missing on node web-1"
  int64_t since = 0;
  bool isFinal = false;  // it was emptied, so the directory itself cannot prove that it is back
  std::vector<Follower> containers = {};  // those that were stopped because of it
  bool operator==(const Loss&) const = default;
};

inline Restore restoreIntoNew(std::string source, std::string snapshot, std::string target = {}) {
  return {Restore::Phase::writing, std::move(source), std::move(snapshot), std::move(target), true};
}

// Where a directory of a host is (storage/replication/locate.h).
struct HostDirectory {
  std::string path;                      // as containers mount it
  std::string realPath = {};             // without links
  std::string mountPoint = {};           // of the file system that holds it
  std::vector<std::string> mounts = {};  // the mount points below it, which are not followed
  // The real paths of the bind mounts that a link leads into it or out of it, by their source.
  std::map<std::string, std::string> links = {};
  bool operator==(const HostDirectory&) const = default;
};

struct Volume {
  // A directory is named NODE:PATH, and a dump PROJECT/SERVICE.dump. No engine has either.
  enum class Kind : uint8_t { volume, directory, dump };

  std::string id, name;
  std::string home;
  uint64_t epoch = 1;          // raised with each change of the home
  uint64_t confirmations = 0;  // raised by the home to prove that it still is the home
  int64_t created = 0, removed = 0;
  std::string definition;   // the body of POST /volumes/create
  bool isExternal = false;  // a device or a plugin holds its data, so it cannot move

  // Later ones override earlier ones.
  labels::Labels volumeLabels, containerLabels, overrides;
  bool hasDefaultReplica = false;  // a snapshot has added the replica count to `overrides`
  std::string labelSource;         // the container or service that containerLabels come from
  labels::Labels validLabels;      // the last effective labels that did not contradict each other
  std::string project;             // the Compose project or stack, in which a group's name applies
  // The IDs of the volumes that its containers also write to. They outlive the containers.
  // After a restore, one can also be the backup ID of such a volume.
  std::set<std::string> companions;

  std::map<std::string, Holder> holders;
  // Former homes that came back without their copy, and when. Their disk may still return.
  std::map<std::string, int64_t> missingCopies;
  std::optional<Handover> handover;
  std::optional<Restore> restore;
  std::optional<Loss> loss;
  // The restart policies that droverd applies in place of the engine, by container ID, in JSON.
  std::map<std::string, std::string> restarts;
  std::string restoredFrom;                  // the ID of the last snapshot that was written to it
  std::string backupId;                      // names its repository on a target
  std::set<std::string> initializedTargets;  // IDs of the targets that have that repository

  // Derived from the definition, which earlier releases keep unchanged when they edit the object.
  Kind kind = Kind::volume;
  HostDirectory directory;
  std::string dumpPreset;

  // Derived from the labels. If they contradict each other, the policy is that of validLabels.
  labels::StoragePolicy policy;
  std::string policyError;

  bool isDirectory() const { return kind == Kind::directory; }
  bool isDump() const { return kind == Kind::dump; }
  labels::Labels effectiveLabels() const;
  bool hasRole(const std::string& node, Role role) const;
  // Whether that node's engine has a volume of this name that is no longer this volume.
  bool isLeftOn(const std::string& node) const;
  // Whether that node is a replica, or still keeps the files that it had as one or as the home.
  bool hasCopyOn(const std::string& node) const;
  std::vector<std::string> nodesWith(Role role) const;
  // Returns the nodes that can have snapshots, replicas first.
  std::vector<std::string> snapshotNodes() const;
};

// These set the definition, and what is derived from it. The name must be set.
void defineDirectory(Volume& volume, HostDirectory directory);
void defineDump(Volume& volume, std::string preset, bool isProtected);
// Whether a dump was ever taken of a container that members may not use.
bool isProtectedDump(const Volume& volume);

// Sets `policy`, `policyError` and `validLabels`.
void derivePolicy(Volume& volume);
std::string encodeVolume(const Volume& volume);
std::optional<Volume> decodeVolume(std::string_view id, std::string_view json);

// The definition can hold the password of a network file system.
inline constexpr catalog::ObjectKind<Volume> storedVolumeKind{
    "storage/",
    [](std::string_view id, const auto& stored) { return decodeVolume(id, stored.value); },
    encodeVolume, true};

}  // namespace storage
