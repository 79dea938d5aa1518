#pragma once

// In which order services start for the first time, where the label io.drover.depends-on asks for
// one. Pure.

#include <string>

#include "workloads/services/store/service_directory.h"

namespace services {

// What the first tasks of the service wait for, as `docker service ps` shows it; empty if they need
// not. Services that have run once wait for nobody, except for a minute after a restart of all
// nodes.
std::string awaitedBy(const Service& service, const ServiceDirectory& directory, Instant now);

// Returns how many services this one depends on, also through others. Each of them has fewer.
size_t countDependencies(const Service& service, const ServiceDirectory& directory);

// Returns the name of a job that the service depends on and that has failed, if there is one.
std::string failedJobBefore(const Service& service, const ServiceDirectory& directory);

}  // namespace services
