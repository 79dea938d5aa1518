#pragma once

// Judges objects that exist. An object is protected if a non-admin could not have created it. What
// droverd and the engine add to a request does not count. Pure.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/rules.h"
#include "cluster/catalog/verdict.h"

namespace allowlist {

// What an engine fills in when a request leaves it out.
struct EngineDefaults {
  std::string runtime = "runc";
  std::string logDriver = "json-file";
};

// Each takes the response to an inspect request. The verdict has no body. The object is also
// protected if one of its references is.
Verdict judgeContainer(std::string_view inspection, const Rules& rules,
                       const EngineDefaults& engine = {});
Verdict judgeNetwork(std::string_view inspection, const Rules& rules);
Verdict judgeVolume(std::string_view inspection, const Rules& rules);

// The same for the create request that droverd derives from a container or from a task.
Verdict judgeCreateRequest(std::string_view body, const Rules& rules,
                           const EngineDefaults& engine = {});
// The same for the labels of a secret or a config.
Verdict judgeLabels(const std::map<std::string, std::string>& labels, const Rules& rules);

// Returns the Compose projects and stacks that an object with these labels belongs to.
std::vector<std::string> groupsOf(const std::map<std::string, std::string>& labels);

// Whether droverd mounts a task's secret or config from this path.
bool isTaskFile(std::string_view path);

}  // namespace allowlist
