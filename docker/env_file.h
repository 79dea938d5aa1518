#pragma once

// Writes the files that Compose reads with --env-file. Pure.

#include <string>

#include "docker/compose_variables.h"

namespace docker {

// Compose reads each value back unchanged. Throws base::ApiError for a name that it cannot read.
std::string envFileOf(const Variables& variables);

}  // namespace docker
