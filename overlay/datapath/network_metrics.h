#pragma once

// The figures of networks that span hosts, for Prometheus.

#include "base/metrics.h"
#include "overlay/datapath/data_path.h"
#include "overlay/model/network_directory.h"

namespace overlay {

// All must outlive the registry.
void addMetrics(const DataPath& dataPath, const NetworkDirectory& networks,
                base::MetricRegistry& metrics);

}  // namespace overlay
