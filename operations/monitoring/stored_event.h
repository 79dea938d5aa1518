#pragma once

// Events as the history keeps and returns them. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "clients/api/monitoring.h"

namespace monitoring {

inline constexpr size_t maxEventBytes = 8192;
inline constexpr int64_t eventRetention = 7 * 86'400;  // seconds

struct StoredEvent {
  int64_t nanoseconds = 0;  // since the epoch
  std::string json;
};

// Adds "Node" to one of Docker's events. An event that is too large loses its container's labels.
// Returns nothing for a malformed event, and for exec events, whose commands can hold secrets.
std::optional<StoredEvent> toStoredEvent(std::string_view event, std::string_view node);

// Returns the response to GET /drover/history/events. Each part is a JSON list of events.
api::EventHistory mergeEvents(const std::vector<std::string>& parts, size_t limit);

}  // namespace monitoring
