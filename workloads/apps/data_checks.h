#pragma once

// Checks that the services of a stack still find their data after a deploy.

#include <string>

#include "cluster/catalog/object_index.h"
#include "workloads/apps/model/plan.h"
#include "workloads/services/spec/service.h"

namespace apps {

// Requires --force if the ServiceSpec `spec` gives a running database an empty volume.
void checkReplacedDatabase(const catalog::ObjectIndex& held, const std::string& spec,
                           const services::Service& running, Plan& plan);

// Warns if a service without constraints mounts a host directory that another one mounts too.
void warnOfSharedDirectory(const std::string& name, const StackSpecs& wanted, Plan& plan);

}  // namespace apps
