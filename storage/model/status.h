#pragma once

// What a volume's home reports about it: the record storage/<id>, in JSON. Unlike the object, it
// changes without a quorum. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/catalog/record_kind.h"
#include "storage/model/volume.h"

namespace storage {

// The activities whose errors others than the home look at.
namespace activity {
inline constexpr const char* sync = "sync";
inline constexpr const char* snapshot = "snapshot";
inline constexpr const char* backup = "backup";
inline constexpr const char* verification = "verification";
inline constexpr const char* targetCheck = "check of the backups";
inline constexpr const char* drill = "restore drill";
inline constexpr const char* relabel = "change of the policy";
}  // namespace activity

// Times are seconds since 1970, and 0 means never.
struct VolumeStatus {
  uint64_t epoch = 0;

  // ---- the history, which the next home takes over
  int64_t lastSnapshot = 0, lastVerify = 0, lastPrune = 0;
  int64_t newestSnapshotMs = 0;  // the time of its capture
  std::string target;            // the ID of the target that the following are about
  int64_t targetSince = 0;
  int64_t lastBackup = 0;  // the time of the newest intact backup that the target has listed
  int64_t lastTargetCheck = 0, lastDrill = 0;
  uint64_t targetChecks = 0;  // selects the data that the next check reads

  // ---- of the volume's directory in this epoch (storage/model/loss.h)
  uint64_t identity = 0;
  uint64_t sequence = 0;  // of the last sync
  bool hasFiles = false;
  int64_t usedUntil = 0;  // when a container that mounts it last stopped

  std::map<std::string, int64_t> syncedAt;  // by node, in milliseconds since 1970
  int64_t pauseMs = 0;
  uint64_t sentBytes = 0;
  bool freezes = false;                                 // see storage/freezer.h
  std::map<std::string, std::string> errors, warnings;  // by activity
  bool operator==(const VolumeStatus&) const = default;
};

// Returns the part that the next start of droverd needs.
VolumeStatus durablePart(VolumeStatus status);
// Returns the status with which a new epoch begins.
VolumeStatus inEpoch(const VolumeStatus& status, uint64_t epoch);
// Forgets what the status says of another target than the one with this ID.
void followTarget(VolumeStatus& status, const std::string& target, int64_t now);
// Whether a worker has failed for lack of space.
bool isDiskFullError(std::string_view error);
// Returns why a restore might not find what the volume's labels promise, or an empty string.
std::string whyUnprotected(const Volume& volume, const VolumeStatus& status);

std::string encodeStatus(const VolumeStatus& status);
std::optional<VolumeStatus> decodeStatus(std::string_view json);

inline constexpr catalog::RecordKind<VolumeStatus> volumeStatusKind{
    "storage/", catalog::decodeNamed<VolumeStatus, decodeStatus>};

}  // namespace storage
