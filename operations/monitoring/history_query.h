#pragma once

// The parameters of GET /drover/history and GET /drover/history/events. Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "docker/query.h"
#include "operations/monitoring/series.h"

namespace monitoring {

inline constexpr int64_t maxPoints = 1000;
inline constexpr int64_t maxEvents = 1000;  // in one response

struct Metric {
  std::string_view name, unit;
  size_t slot = 0;
};

enum class Subject { node, container, service, stack, route };

struct HistoryQuery {
  Subject subject = Subject::node;
  std::string name;  // empty for the sum of all nodes
  std::vector<Metric> metrics;
  int64_t start = 0, step = sampleSeconds, points = 1;  // `start` is a multiple of `step`

  int64_t end() const { return start + step * points; }
  // Returns whether the series is part of the subject.
  bool selects(const SeriesKey& key) const;
  // Returns the coarsest tier that is fine enough for the step.
  const Tier& tier() const { return step % quarterTier.width == 0 ? quarterTier : minuteTier; }
};

// Rounds the step up to the resolution that is kept for the range, and further if there would be
// too many points. Throws base::ApiError.
HistoryQuery parseHistoryQuery(const docker::Query& query, int64_t now);

// The same query for another node, which must use the same points whatever its clock says.
std::string encodeForPeer(const HistoryQuery& query);
HistoryQuery parsePeerQuery(const docker::Query& query);

struct EventQuery {
  int64_t since = 0, until = 0;  // seconds, both inclusive
  int64_t limit = 0;
};
// Throws base::ApiError.
EventQuery parseEventQuery(const docker::Query& query, int64_t now);
std::string encodeForPeer(const EventQuery& query);

}  // namespace monitoring
