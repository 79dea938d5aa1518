#pragma once

// What HAProxy counts of each route, as Prometheus reads it: drover_route_requests_total by class
// of status, drover_route_requests under way, drover_route_faults_total, drover_route_milliseconds.
// Pure.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/metrics.h"
#include "ingress/tls/certificates.h"

namespace ingress {

struct RouteNames {
  std::string router, service;
};

// `listed`: HAProxy's answer to "show stat". `names` of routes by their ids; others are left out.
std::string routeStatistics(std::string_view listed,
                            const std::map<std::string, RouteNames>& names);

// When each ends, in the same format.
std::string certificateStatistics(const std::vector<Certificate>& certificates);

// Returns the metrics that both functions write, for the reference.
std::vector<base::MetricFamily> statisticsFamilies();

}  // namespace ingress
