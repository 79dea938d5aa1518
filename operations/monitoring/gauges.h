#pragma once

// The Prometheus metrics drover_node_*, drover_container_* and drover_service_*.

#include "cluster/catalog/controller.h"
#include "operations/monitoring/usage.h"
#include "workloads/services/store/service_directory.h"

namespace monitoring {

// `latest` must outlive the registry's last scrape.
void addUsageGauges(base::MetricRegistry& metrics, const Sample& latest);

// Only the leader reports these, so that each service appears once in a cluster. All must outlive
// the registry's last scrape.
void addServiceGauges(base::MetricRegistry& metrics, const catalog::Leadership& leadership,
                      const services::ServiceDirectory& services);

}  // namespace monitoring
