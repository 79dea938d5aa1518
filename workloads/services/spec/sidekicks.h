#pragma once

// Further containers of a task, which are placed, started, replaced and removed with it: Rancher's
// sidekicks. The label io.drover.task.sidekicks of its container is a JSON object of their create
// requests by name. They name each other by these names, and the task's own container "main". Pure.

#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "docker/create_request.h"

namespace services {

inline constexpr std::string_view sidekicksLabel = "io.drover.task.sidekicks";
// Of a sidekick: the name of its task's own container.
inline constexpr std::string_view sidekickOfLabel = "io.drover.service.sidekick-of";

struct UnitMember {
  std::string name;  // of its container: that of the task, for a sidekick with its own behind it
  docker::CreateRequest request;
  bool isMain = false;
};

// All containers of the task whose own has this request (task_request.h), each after those that it
// uses, and its own as late as can be. Fails with what is wrong with the label.
base::Result<std::vector<UnitMember>> unitOf(std::string_view request);

}  // namespace services
