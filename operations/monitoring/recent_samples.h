#pragma once

// The samples of the last hour, in memory. Pure.

#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "operations/monitoring/chart.h"
#include "operations/monitoring/series.h"

namespace monitoring {

struct MinuteBucket {
  SeriesKey key;
  int64_t time = 0;
  Bucket bucket;
};

class RecentSamples {
 public:
  // A second sample in the same ten seconds is ignored. An earlier one means that the clock was set
  // back, and replaces all samples.
  void add(const Sample& sample);

  // The time of the oldest sample; INT64_MAX if there is none.
  int64_t start() const;
  void addTo(Chart& chart) const;

  // Returns the samples that are not marked as saved, by minute.
  std::vector<MinuteBucket> unsaved() const;
  int64_t newest() const { return newest_; }
  void markSaved(int64_t through) { savedThrough_ = through; }

 private:
  struct Point {
    uint32_t time = 0;
    Values values = {};
  };
  std::map<SeriesKey, std::deque<Point>> series_;  // none is empty
  int64_t newest_ = 0, savedThrough_ = 0;
};

}  // namespace monitoring
