#pragma once

// Compares specs without the differences that clients add when they write a spec back. Pure.

#include <string>
#include <string_view>

#include "workloads/services/spec/spec_json.h"

namespace services {

bool isSameSpec(ServiceSpec one, ServiceSpec other);
ServiceSpec withFamiliarImage(ServiceSpec spec);
std::string imageOf(std::string_view spec);

// Returns the revision without what an image watch, a webhook or a forced update changes. An admin
// who causes one of those has not reviewed a member's template.
std::string authoredRevision(const std::string& text);

// Scaling or restarting a service gives a member no say in what its tasks run, unless the spec has
// placeholders, which the slot, the node or the labels fill in.
bool changesTasks(const std::string& before, const std::string& after);

}  // namespace services
