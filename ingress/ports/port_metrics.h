#pragma once

// Figures of shared ports for Prometheus.

#include "base/metrics.h"
#include "ingress/ports/port_service.h"

namespace ingress {

// All must live as long as the registry is asked.
void addMetrics(const PortService& ports, base::MetricRegistry& metrics);

}  // namespace ingress
