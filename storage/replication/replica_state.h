#pragma once

// The file `state` of a replica. It is replaced atomically and synced to disk.

#include <cstdint>

namespace replication {

// A point in time on this host, whose age is known even if the time of day is changed.
struct Moment {
  uint64_t boot = 0;                     // a digest of the kernel's boot ID
  uint64_t sinceBoot = 0, wallTime = 0;  // milliseconds; the first wraps before the boot

  static Moment ago(uint64_t milliseconds);
  // In milliseconds. After a reboot it relies on the time of day.
  uint64_t age() const;
};

// A consistent state of the volume.
struct Commit {
  uint64_t sequence = 0;  // 0 for none
  uint64_t epoch = 0;
  uint64_t token = 0;
  uint64_t lastPass = 0;  // it consists of the tree and the spooled passes up to this number
  Moment captured = {};
};

struct ReplicaState {
  uint64_t epoch = 0;  // senders of earlier epochs are rejected
  Commit committed, prepared;
  uint64_t appliedPass = 0;  // the last pass whose effects are on disk
  uint64_t isApplying = 0;   // the tree is between two passes
  uint64_t appliedAt = 0;    // a later ctime in the tree shows a change from outside
  uint64_t sealedFor = 0;    // the epoch in which the tree becomes the volume
  uint64_t sealedInode = 0;  // of the tree's root, to recognize it after the rename; 0 if empty
};

// Returns the empty state if the file is missing or damaged. The replica is then copied again.
ReplicaState loadReplicaState(int directory);
void saveReplicaState(int directory, const ReplicaState& state);

}  // namespace replication
