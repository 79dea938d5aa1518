#pragma once

// The scheduled jobs in a service's spec (operations/cron runs them). Pure.

#include <string>

#include "labels/cron.h"
#include "workloads/services/spec/spec.h"

namespace services {

// Reads the labels of its containers and its own, which take precedence.
labels::CronJobs cronJobsOf(const ServiceSpec& spec);
// Returns why the service cannot have these labels, or an empty string.
std::string cronError(const ServiceSpec& spec);
// Changes the mode and the restart policy of a service that is a scheduled job itself.
void applySchedule(const ServiceSpec& given, Spec& spec);

}  // namespace services
