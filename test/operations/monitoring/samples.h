#pragma once

// Samples and queries for the tests of the history.

#include <string>
#include <vector>

#include "base/json.h"
#include "operations/monitoring/chart.h"
#include "operations/monitoring/recent_samples.h"

namespace test {

inline constexpr int64_t midnight = 1'800'057'600;  // a multiple of a day

inline monitoring::ContainerUsage usingCores(std::string name, double cpu,
                                             std::string service = "") {
  monitoring::ContainerUsage usage;
  usage.name = std::move(name);
  usage.service = std::move(service);
  usage.cpu = cpu;
  return usage;
}

// Times are seconds after midnight, here and below.
inline monitoring::Sample sampleAt(int64_t time,
                                   std::vector<monitoring::ContainerUsage> containers = {}) {
  monitoring::Sample sample;
  sample.time = midnight + time;
  sample.node.cpu = 1;
  sample.containers = std::move(containers);
  return sample;
}

inline monitoring::HistoryQuery queryOf(const std::string& selection, int64_t start, int64_t step,
                                        int64_t points) {
  return monitoring::parsePeerQuery(
      docker::parseQuery(selection + "&start=" + std::to_string(midnight + start) +
                         "&step=" + std::to_string(step) + "&points=" + std::to_string(points)));
}

// Returns the averages and the maxima of the first series, such as "[1,null] [2,null]".
inline std::string pointsOf(const monitoring::HistoryQuery& query,
                            const std::vector<std::string>& parts) {
  const rapidjson::Document merged =
      base::parseJson(base::encodeJson(monitoring::mergeCharts(query, parts)));
  const rapidjson::Value& series = base::elements(merged, "Series")[0];
  return base::JsonWriter().value(series["Average"]).text() + " " +
         base::JsonWriter().value(series["Maximum"]).text();
}

}  // namespace test
