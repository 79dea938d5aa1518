#pragma once

// The containers, volumes and images of the storage workers. Clients do not see them. Pure.

#include <string_view>

namespace docker {

// A Compose project cannot have a dot in its name.
inline constexpr std::string_view internalPrefix = "drover.storage.";

inline bool isInternalName(std::string_view name) {
  return name.substr(name.starts_with('/')).starts_with(internalPrefix);
}

// `json` is an element of an engine's list of containers, volumes or images, or an event.
bool isInternal(std::string_view json);

}  // namespace docker
