#pragma once

// Decides whether the directory that a home has under a volume's name still holds the volume's
// data. Pure.

#include <cstdint>
#include <optional>

#include "storage/model/status.h"
#include "storage/model/volume.h"

namespace storage {

// What the home has found (storage/replication/home.h). Times are seconds since 1970.
struct HomeFacts {
  bool exists = false, isEmpty = false;
  uint64_t identity = 0;
  bool isStable = true;      // its file system keeps the identity across mounts
  bool isInMemory = false;   // it is on tmpfs
  int64_t changedAt = 0;     // of the directory itself
  uint64_t copyOf = 0;       // the earlier identity, if it was copied together with the store
  uint64_t sequence = 0;     // of the last sync that the store knows of
  int64_t usedUntil = 0;     // when its last writer stopped
  bool hasWriter = false;    // one is running
  bool hasReader = false;    // the same
  int64_t filledAt = 0;      // when its oldest entry was created; 0 if unknown
  int64_t writtenSince = 0;  // when its running writers first started; 0 if unknown
  bool isGivenBack = false;  // by a revoked handover, after which no identity is recorded
};

enum class LossCause : uint8_t { missing, replaced, outdated, interrupted, emptied, empty };

// Returns the value of VolumeStatus::identity that describes this directory.
uint64_t identityOf(const Volume& volume, const HomeFacts& facts);
// Returns nothing if the directory is the volume.
std::optional<LossCause> causeOfLoss(const Volume& volume, const VolumeStatus& status,
                                     const HomeFacts& facts);
std::string lossReason(LossCause cause, const std::string& node);
// Whether the volume was lost in the middle of a restore, which only a new restore can replace.
bool blocksRestore(const Volume& volume);
// Returns a sentence with the reason and the ways out.
std::string lossMessage(const Volume& volume, const std::string& reason);
// The same without its subject: "is lost: …".
std::string lossAndRemedies(const Volume& volume, const std::string& reason);

// Notes those that ran, so that they start when the loss ends.
void addStopped(Loss& loss, const std::vector<Follower>& containers);
// The same directory is back. The containers that were stopped start again.
bool endLoss(Volume& volume);
// The user has chosen the files that the home has now. A new epoch has no identity yet.
bool acceptHome(Volume& volume);

}  // namespace storage
