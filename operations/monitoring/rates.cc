#include "operations/monitoring/rates.h"

#include <algorithm>

namespace monitoring {
namespace {

// A sum over devices falls when one is removed, and any counter when its container restarts. The
// increase in that interval is unknown.
double increase(double before, double now) {
  return std::max(0.0, now - before);
}

void setRates(Usage& usage, const Totals& before, const Totals& now, double seconds) {
  usage.cpu = increase(before.cpuSeconds, now.cpuSeconds) / seconds;
  usage.networkIn = increase(before.network.in, now.network.in) / seconds;
  usage.networkOut = increase(before.network.out, now.network.out) / seconds;
  usage.diskRead = increase(before.disk.in, now.disk.in) / seconds;
  usage.diskWrite = increase(before.disk.out, now.disk.out) / seconds;
}

ContainerUsage containerBetween(const ContainerCounters& before, const ContainerCounters& now,
                                double seconds) {
  ContainerUsage usage = now.levels;
  setRates(usage, before, now, seconds);
  if (const double periods = increase(before.periods, now.periods); periods > 0)
    usage.throttled = increase(before.throttledPeriods, now.throttledPeriods) / periods;
  return usage;
}

RouteUsage routeBetween(const RouteCounters& before, const RouteCounters& now, double seconds) {
  const bool wasReloaded = now.requests < before.requests;  // HAProxy then counts from 0
  return {now.name, increase(wasReloaded ? 0 : before.requests, now.requests) / seconds,
          increase(wasReloaded ? 0 : before.errors, now.errors) / seconds, now.latency};
}

template <class Map>
const auto& earlierOf(const Map& before, const typename Map::value_type& now) {
  const auto found = before.find(now.first);
  return found == before.end() ? now.second : found->second;
}

}  // namespace

Sample sampleBetween(const Counters& before, const Counters& now, int64_t time) {
  const double seconds = std::max(now.seconds - before.seconds, 0.001);
  Sample sample;
  sample.time = time;
  sample.node = now.node.levels;
  setRates(sample.node, before.node, now.node, seconds);
  sample.node.cpu = std::min(sample.node.cpu, sample.node.cpus);  // ticks are coarse

  sample.containers.reserve(now.containers.size());
  for (const auto& each : now.containers) {
    sample.containers.push_back(
        containerBetween(earlierOf(before.containers, each), each.second, seconds));
  }
  std::map<std::string, RouteUsage> routes;
  for (const auto& each : now.routes) {
    addRouteUsage(routes[each.second.name],
                  routeBetween(earlierOf(before.routes, each), each.second, seconds));
  }
  for (auto& [name, route] : routes) sample.routes.push_back(std::move(route));
  return sample;
}

void addRouteUsage(RouteUsage& sum, const RouteUsage& part) {
  const double duration = sum.latency * sum.requests + part.latency * part.requests;
  sum.name = part.name;
  sum.requests += part.requests;
  sum.errors += part.errors;
  sum.latency = sum.requests > 0 ? duration / sum.requests : 0;
}

}  // namespace monitoring
