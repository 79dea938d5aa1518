#include "operations/monitoring/series.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "cluster/types.h"

namespace monitoring {
namespace {

using BucketFloats = std::array<float, 1 + 2 * std::tuple_size_v<Values>>;

void addTo(Values& values, size_t position, double value) {
  values[position] += static_cast<float>(value);
}

void addUsage(Values& values, const Usage& usage) {
  addTo(values, slot::cpu, usage.cpu);
  addTo(values, slot::memory, usage.memory);
  addTo(values, slot::networkIn, usage.networkIn);
  addTo(values, slot::networkOut, usage.networkOut);
  addTo(values, slot::diskRead, usage.diskRead);
  addTo(values, slot::diskWrite, usage.diskWrite);
}

}  // namespace

void Bucket::extend(const Bucket& other) {
  samples += other.samples;
  for (size_t i = 0; i < sum.size(); i++) {
    sum[i] += other.sum[i];
    maximum[i] = std::max(maximum[i], other.maximum[i]);
  }
}

std::string encodeBucket(const Bucket& bucket) {
  BucketFloats floats{bucket.samples};
  for (size_t i = 0; i < bucket.sum.size(); i++) {
    floats[1 + 2 * i] = bucket.sum[i];
    floats[2 + 2 * i] = bucket.maximum[i];
  }
  size_t count = floats.size();
  while (count > 1 && floats[count - 1] == 0) count--;
  return {reinterpret_cast<const char*>(floats.data()), count * sizeof(float)};
}

Bucket decodeBucket(std::string_view bytes) {
  BucketFloats floats{};
  if (bytes.empty() || bytes.size() > sizeof floats || bytes.size() % sizeof(float) != 0) return {};
  std::memcpy(floats.data(), bytes.data(), bytes.size());
  if (std::ranges::any_of(floats, [](float each) { return !std::isfinite(each) || each < 0; }))
    return {};
  Bucket bucket;
  bucket.samples = floats[0];
  for (size_t i = 0; i < bucket.sum.size(); i++) {
    bucket.sum[i] = floats[1 + 2 * i];
    bucket.maximum[i] = floats[2 + 2 * i];
  }
  return bucket;
}

std::string_view seriesNameOf(std::string_view containerName) {
  const size_t dot = containerName.rfind('.');
  // The ID of a task has the form of a node's.
  const bool isTask =
      dot != containerName.find('.') && cluster::NodeId::parse(containerName.substr(dot + 1));
  return isTask ? containerName.substr(0, dot) : containerName;
}

std::map<SeriesKey, Values> valuesOf(const Sample& sample) {
  std::map<SeriesKey, Values> all;
  Values& node = all[SeriesKey()];
  addUsage(node, sample.node);
  addTo(node, slot::disk, sample.node.disk);
  // During an update, two tasks can share a slot.
  for (const ContainerUsage& each : sample.containers) {
    const std::string name(seriesNameOf(each.name));
    addUsage(all[{SeriesKind::container, name, each.service, each.stack}], each);
  }
  for (const RouteUsage& each : sample.routes) {
    Values& route = all[{SeriesKind::route, each.name}];
    addTo(route, slot::requests, each.requests);
    addTo(route, slot::errors, each.errors);
    addTo(route, slot::latency, each.latency);
    addTo(route, slot::duration, each.latency * each.requests);
  }
  return all;
}

}  // namespace monitoring
