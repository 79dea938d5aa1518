#pragma once

// A plain container as the template of a service: with the label io.drover.scale=N it is one of N,
// and the others are tasks. So Compose makes, updates and removes a service without knowing. Pure.

#include <string>
#include <string_view>

#include "cluster/catalog/container_record.h"
#include "workloads/services/spec/service.h"

namespace services {

inline constexpr std::string_view scaleLabel = "io.drover.scale";

// The name of the service that a container is the template of; empty if it is none's.
std::string serviceMadeOf(const catalog::ContainerFacts& facts);

// Its ServiceSpec. `spec`: the container's (cluster/catalog/container_spec.h). `origin`:
// Spec::madeOf.
std::string specFromTemplate(std::string_view spec, const std::string& name,
                             const std::string& origin);

// Returns whether the service was made from a non-admin's container.
bool isMembersTemplate(const Service& service);

}  // namespace services
