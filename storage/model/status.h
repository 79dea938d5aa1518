#pragma once

// What a volume's home reports about it: the record storage/<id>, in JSON. Unlike the object, it
// changes without a quorum. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "catalog/record_kind.h"

namespace storage {

struct VolumeStatus {
  uint64_t epoch = 0;
  uint64_t identity = 0;  // of the volume's directory in this epoch
  // Seconds since 1970; 0 for never.
  int64_t lastSnapshot = 0, lastBackup = 0, lastVerify = 0, lastPrune = 0;
  std::map<std::string, int64_t> syncedAt;  // by node, in milliseconds since 1970
  int64_t pauseMs = 0;
  uint64_t sentBytes = 0;
  std::map<std::string, std::string> errors, warnings;  // by activity, such as "backup"
  bool operator==(const VolumeStatus&) const = default;
};

std::string encodeStatus(const VolumeStatus& status);
std::optional<VolumeStatus> decodeStatus(std::string_view json);

inline constexpr catalog::RecordKind<VolumeStatus> volumeStatusKind{
    "storage/", catalog::decodeNamed<VolumeStatus, decodeStatus>};

}  // namespace storage
