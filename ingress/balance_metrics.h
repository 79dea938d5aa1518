#pragma once

// What Prometheus is told of balancing.

#include "base/metrics.h"
#include "ingress/balancer.h"

namespace ingress {

// Both must outlive the registry's use.
void addMetrics(const Balancer& balancer, base::MetricRegistry& metrics);

}  // namespace ingress
