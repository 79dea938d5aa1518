#pragma once

// The files of contrib/ that the build embeds in droverd (contrib/cmake/shipped_files.cmake).

#include <string_view>

#include "docker/compose_project.h"

namespace apps {

// Returns the files whose path below contrib/ starts with `prefix`, by the rest of their path.
docker::Files shippedFiles(std::string_view prefix);

}  // namespace apps
