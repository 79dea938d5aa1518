#include "operations/monitoring/sampler.h"

#include "base/offload.h"
#include "base/wall_clock.h"
#include "operations/monitoring/counter_files.h"
#include "operations/monitoring/counter_text.h"
#include "operations/monitoring/rates.h"
#include "operations/monitoring/series.h"

namespace monitoring {
namespace {

// Rates over a shorter time are mostly rounding errors.
constexpr base::milliseconds shortestInterval(1'000);

base::milliseconds untilNextSample() {
  constexpr int64_t interval = sampleSeconds * 1000;
  constexpr int64_t margin = 20;  // a timer may fire slightly early by the time of day
  const base::milliseconds wait(interval - base::unixTime<base::milliseconds>() % interval +
                                margin);
  return std::max(wait, shortestInterval);
}

struct CounterSources {
  std::vector<std::string> directories;
  std::vector<RunningContainer> containers;
  std::string balancerDirectory;
  std::map<std::string, std::string> routes;

  Counters operator()() const {
    Counters counters;
    const auto now = std::chrono::steady_clock::now().time_since_epoch();
    counters.seconds = std::chrono::duration<double>(now).count();
    counters.node = readNodeCounters("", directories);
    for (const RunningContainer& each : containers) {
      if (std::optional<ContainerCounters> read = readContainerCounters("", each))
        counters.containers.emplace(each.identity.id, std::move(*read));
    }
    if (!routes.empty())
      counters.routes = parseRouteCounters(ingress::haproxyStatistics(balancerDirectory), routes);
    return counters;
  }
};

}  // namespace

base::Task<Counters> Sampler::read() {
  co_await watch_.refresh();
  CounterSources sources;
  sources.directories = {stateDir_, watch_.engineDirectory()};
  for (const auto& [id, container] : watch_.containers()) sources.containers.push_back(container);
  sources.balancerDirectory = stateDir_ + "/balance";
  for (const ingress::Route& each : balancer_.currentPlan().routes)
    sources.routes[each.id] = each.router.name;
  co_return co_await base::offload(loop_, std::move(sources));
}

base::Task<Sample> Sampler::next() {
  base::milliseconds wait = untilNextSample();
  if (previous_.seconds == 0) {
    previous_ = co_await read();
    wait = shortestInterval;
  }
  co_await base::sleepFor(loop_, wait);
  const int64_t time = base::unixTime();
  Counters now = co_await read();
  Sample sample = sampleBetween(previous_, now, time);
  previous_ = std::move(now);
  co_return sample;
}

}  // namespace monitoring
