#pragma once

// Takes a sample whenever the time of day is a multiple of ten seconds, so that the samples of all
// nodes can be added.

#include <string>

#include "base/loop.h"
#include "ingress/balancer.h"
#include "operations/monitoring/container_watch.h"
#include "operations/monitoring/counters.h"

namespace monitoring {

class Sampler {
 public:
  // All must outlive it.
  Sampler(base::Loop& loop, ContainerWatch& watch, const ingress::Balancer& balancer,
          std::string stateDir)
      : loop_(loop), watch_(watch), balancer_(balancer), stateDir_(std::move(stateDir)) {}

  // Waits for the next sample. The first one takes about a second.
  base::Task<Sample> next();

 private:
  base::Task<Counters> read();

  base::Loop& loop_;
  ContainerWatch& watch_;
  const ingress::Balancer& balancer_;
  const std::string stateDir_;
  Counters previous_;
};

}  // namespace monitoring
