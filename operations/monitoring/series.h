#pragma once

// The data model of the history. A series is the node, a container or a route, and has a fixed set
// of values in each sample. A bucket summarizes the samples of an interval. Pure.

#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "operations/monitoring/usage.h"

namespace monitoring {

inline constexpr int64_t sampleSeconds = 10;
inline constexpr int64_t recentSeconds = 3600;  // how long single samples are kept
inline constexpr int64_t daySeconds = 86'400;

// A table of buckets in history.db.
struct Tier {
  const char* table;
  int64_t width, retention;  // seconds
};
inline constexpr Tier minuteTier{"minutes", 60, daySeconds + 3600};
inline constexpr Tier quarterTier{"quarters", 900, 30 * daySeconds + 3600};

inline int64_t roundDown(int64_t time, int64_t width) {
  return time - time % width;
}

// The numbers are stored in history.db.
enum class SeriesKind : uint8_t { node = 0, container = 1, route = 2 };

struct SeriesKey {
  SeriesKind kind = SeriesKind::node;
  std::string name = {}, service = {}, stack = {};
  auto operator<=>(const SeriesKey&) const = default;
};

// Positions in Values, which are stored in history.db.
namespace slot {
inline constexpr size_t cpu = 0, memory = 1, networkIn = 2, networkOut = 3, diskRead = 4,
                        diskWrite = 5, disk = 6;
// `duration` is latency times requests, from which the mean latency of any interval follows.
inline constexpr size_t requests = 0, errors = 1, latency = 2, duration = 3;
}  // namespace slot
using Values = std::array<float, 7>;

struct Bucket {
  float samples = 0;
  Values sum = {}, maximum = {};

  static Bucket of(const Values& values) { return {1, values, values}; }
  // Adds another interval of the same series.
  void extend(const Bucket& other);
};

// The format is 32-bit floats in the host's byte order: the number of samples, then the sum and the
// maximum of each slot. Trailing zeros are left out.
std::string encodeBucket(const Bucket& bucket);
Bucket decodeBucket(std::string_view bytes);

// Returns SERVICE.SLOT for the container of a task, so that its series survives an update, and the
// name itself for any other container.
std::string_view seriesNameOf(std::string_view containerName);

std::map<SeriesKey, Values> valuesOf(const Sample& sample);

}  // namespace monitoring
