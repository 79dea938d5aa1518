#pragma once

// The response to a history query: first each node's part, then the parts combined. Pure.
//
// Services, stacks and routes are sums. A member counts as 0 while its node took samples without
// it, so a container that replaces another within one point is not counted twice. The maximum of a
// sum is the sum of its members' maxima, which is an upper bound. A container is on one node at a
// time, so its parts are averaged; latencies are averaged by requests.

#include <string>
#include <vector>

#include "clients/api/monitoring.h"
#include "operations/monitoring/history_query.h"
#include "operations/monitoring/series.h"

namespace monitoring {

// Collects one node's buckets into the points of a query.
class Chart {
 public:
  explicit Chart(HistoryQuery query);

  const HistoryQuery& query() const { return query_; }
  // Returns whether add() needs the buckets of this series.
  bool needs(const SeriesKey& key) const {
    return key.kind == SeriesKind::node || query_.selects(key);
  }

  // Adds the bucket to each point that the interval from `from` to before `to` touches. Buckets of
  // one series must be added in order of time.
  void add(const SeriesKey& key, int64_t from, int64_t to, const Bucket& bucket);

  // Returns this node's part as JSON.
  std::string encodePart(const std::string& warning = {}) const;

 private:
  // The point of a series that was added to last.
  struct OpenPoint {
    int64_t index = -1;
    Values maximum = {};
  };
  void addToPoint(OpenPoint& open, int64_t index, const Bucket& bucket);

  HistoryQuery query_;
  std::vector<Bucket> points_;
  std::vector<float> nodeSamples_;
  std::map<SeriesKey, OpenPoint> open_;
};

// Returns the response to GET /drover/history. What is malformed in a part counts as a gap.
api::History mergeCharts(const HistoryQuery& query, const std::vector<std::string>& parts);

}  // namespace monitoring
