#pragma once

// The record pause/<container ID>: when droverd last had a container paused, by the clock of its
// host. With it, every node can hide these pauses from its clients.

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/records.h"

namespace storage {

inline constexpr std::string_view pauseRecords = "pause/";

// Return the record with a pause that starts or ends at `time`, in nanoseconds since 1970.
std::string withPauseStart(std::string_view record, int64_t time);
std::string withPauseEnd(std::string_view record, int64_t time);
bool coversTime(std::string_view record, int64_t time);

// Returns the lines of a merged event stream without the events of workers and of these pauses.
std::string withoutStorageEvents(std::string lines, const cluster::Records& records);

}  // namespace storage
