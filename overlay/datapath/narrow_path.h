#pragma once

// Networks whose packets are too large for a narrow path between the hosts: those with IPv6, which
// needs an MTU of 1280, and those that are older than the narrow path. The kernel cannot ask their
// containers for smaller packets. So TCP gets smaller segments, and the rest is fragmented. Pure.

#include <cstdint>

#include "overlay/kernel/kernel_plan.h"
#include "overlay/model/network_directory.h"

namespace overlay {

// Sets the plan's meshDeviceMtu, and may lower its meshMtu.
void sizeMesh(KernelPlan& plan, const NetworkDirectory::All& networks);
// Changes the plan's tunnels and source rules. `plainMtu` is what fits without encryption.
void clampWideNetworks(KernelPlan& plan, const NetworkDirectory::All& networks, uint32_t plainMtu);

}  // namespace overlay
