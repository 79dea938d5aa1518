#pragma once

// Finds a plugin of the Docker CLI, which droverd runs as a program of its own.

#include <optional>
#include <string>

namespace apps {

// `name` is "compose" or "buildx", and `configured` the setting NAME_program. The system's plugin
// comes before the one that the release carries. Throws base::ApiError if the setting is wrong.
std::optional<std::string> findCliPlugin(const std::string& name, std::string configured);

}  // namespace apps
