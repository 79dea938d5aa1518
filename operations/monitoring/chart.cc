#include "operations/monitoring/chart.h"

#include <algorithm>

#include "operations/monitoring/json_number.h"

namespace monitoring {
namespace {

bool isLatency(const HistoryQuery& query, const Metric& metric) {
  return query.subject == Subject::route && metric.slot == slot::latency;
}

struct MergedPoint {
  double sum = 0, maximum = 0, weight = 0;
};
using MergedSeries = std::vector<MergedPoint>;

// A part is an object with a list for each metric. A point is null or [average, maximum, weight].
void mergeSeries(MergedSeries& merged, std::span<const rapidjson::Value> part, bool isMean) {
  for (size_t i = 0; i < std::min(merged.size(), part.size()); i++) {
    const std::span<const rapidjson::Value> numbers = base::elements(part[i]);
    if (numbers.size() != 3) continue;
    const double average = numberOf(numbers[0]), maximum = numberOf(numbers[1]);
    MergedPoint& point = merged[i];
    if (isMean) {
      const double weight = numberOf(numbers[2]);
      point = {point.sum + average * weight, std::max(point.maximum, maximum),
               point.weight + weight};
    } else {
      point = {point.sum + average, point.maximum + maximum, 1};
    }
  }
}

api::Series shownSeries(const Metric& metric, const MergedSeries& series) {
  api::Series shown{std::string(metric.name), std::string(metric.unit), {}, {}};
  for (const MergedPoint& each : series) {
    const bool isGap = !(each.weight > 0);
    shown.average.push_back(isGap ? std::nullopt
                                  : std::optional(roundedNumber(each.sum / each.weight)));
    shown.maximum.push_back(isGap ? std::nullopt : std::optional(roundedNumber(each.maximum)));
  }
  return shown;
}

}  // namespace

Chart::Chart(HistoryQuery query)
    : query_(std::move(query)),
      points_(static_cast<size_t>(query_.points)),
      nodeSamples_(points_.size()) {}

void Chart::add(const SeriesKey& key, int64_t from, int64_t to, const Bucket& bucket) {
  from = std::max(from, query_.start);
  to = std::min(to, query_.end());
  if (from >= to) return;
  OpenPoint* open = query_.selects(key) ? &open_[key] : nullptr;
  const int64_t last = (to - 1 - query_.start) / query_.step;
  for (int64_t index = (from - query_.start) / query_.step; index <= last; index++) {
    if (key.kind == SeriesKind::node) nodeSamples_[static_cast<size_t>(index)] += bucket.samples;
    if (open) addToPoint(*open, index, bucket);
  }
}

void Chart::addToPoint(OpenPoint& open, int64_t index, const Bucket& bucket) {
  if (open.index != index) open = {index, {}};
  Bucket& point = points_[static_cast<size_t>(index)];
  point.samples += bucket.samples;
  for (size_t i = 0; i < point.sum.size(); i++) {
    point.sum[i] += bucket.sum[i];
    if (bucket.maximum[i] <= open.maximum[i]) continue;
    point.maximum[i] += bucket.maximum[i] - open.maximum[i];
    open.maximum[i] = bucket.maximum[i];
  }
}

std::string Chart::encodePart(const std::string& warning) const {
  base::JsonWriter json;
  json.object();
  if (!warning.empty()) json.member("warning", warning);
  for (const Metric& metric : query_.metrics) {
    json.list(metric.name);
    for (size_t i = 0; i < points_.size(); i++) {
      const Bucket& point = points_[i];
      double sum = point.sum[metric.slot];
      double weight = query_.subject == Subject::container ? point.samples : nodeSamples_[i];
      if (isLatency(query_, metric)) {
        sum = point.sum[slot::duration];
        weight = point.sum[slot::requests];
      }
      if (point.samples == 0 || weight == 0) {
        json.raw("null");
        continue;
      }
      json.list().raw(jsonNumber(sum / weight)).raw(jsonNumber(point.maximum[metric.slot]));
      json.raw(jsonNumber(weight)).endList();
    }
    json.endList();
  }
  return json.endObject().text();
}

api::History mergeCharts(const HistoryQuery& query, const std::vector<std::string>& parts) {
  std::vector<MergedSeries> merged(query.metrics.size(),
                                   MergedSeries(static_cast<size_t>(query.points)));
  api::History history;
  api::Texts warnings;
  for (const std::string& text : parts) {
    const rapidjson::Document part = base::parseJson(text);
    if (!base::text(part, "warning").empty()) warnings.emplace_back(base::text(part, "warning"));
    for (size_t i = 0; i < merged.size(); i++) {
      const Metric& metric = query.metrics[i];
      mergeSeries(merged[i], base::elements(part, std::string(metric.name).c_str()),
                  query.subject == Subject::container || isLatency(query, metric));
    }
  }
  if (!warnings.empty()) history.warnings = std::move(warnings);
  history.start = query.start;
  history.step = query.step;
  for (size_t i = 0; i < merged.size(); i++)
    history.series.push_back(shownSeries(query.metrics[i], merged[i]));
  return history;
}

}  // namespace monitoring
