#include "operations/monitoring/recent_samples.h"

#include <algorithm>

namespace monitoring {

void RecentSamples::add(const Sample& sample) {
  const int64_t time = roundDown(sample.time, sampleSeconds);
  if (time == newest_) return;
  if (time < newest_) *this = RecentSamples();
  newest_ = time;
  for (const auto& [key, values] : valuesOf(sample))
    series_[key].push_back({static_cast<uint32_t>(time), values});
  for (auto each = series_.begin(); each != series_.end();) {
    std::deque<Point>& points = each->second;
    while (!points.empty() && points.front().time < time - recentSeconds) points.pop_front();
    each = points.empty() ? series_.erase(each) : std::next(each);
  }
}

int64_t RecentSamples::start() const {
  const auto node = series_.find(SeriesKey());
  return node == series_.end() ? INT64_MAX : int64_t{node->second.front().time};
}

void RecentSamples::addTo(Chart& chart) const {
  for (const auto& [key, points] : series_) {
    if (!chart.needs(key)) continue;
    for (const Point& each : points)
      chart.add(key, each.time, each.time + sampleSeconds, Bucket::of(each.values));
  }
}

std::vector<MinuteBucket> RecentSamples::unsaved() const {
  std::vector<MinuteBucket> minutes;
  for (const auto& [key, points] : series_) {
    int64_t openMinute = -1;
    auto each = std::partition_point(points.begin(), points.end(), [this](const Point& point) {
      return point.time <= savedThrough_;
    });
    for (; each != points.end(); ++each) {
      const int64_t minute = roundDown(each->time, minuteTier.width);
      if (minute != openMinute) minutes.push_back({key, minute, {}});
      openMinute = minute;
      minutes.back().bucket.extend(Bucket::of(each->values));
    }
  }
  return minutes;
}

}  // namespace monitoring
