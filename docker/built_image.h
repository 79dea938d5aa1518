#pragma once

// The names of the images that are built for stacks: drover.invalid/STACK/SERVICE:TAG. The host can
// never resolve to a registry (RFC 2606). The tag of a deployed image is the hash of its content,
// so it never moves. Pure.

#include <string>
#include <string_view>

namespace docker {

inline constexpr std::string_view builtImagePrefix = "drover.invalid/";
// A client builds under such a tag, which the deploy then replaces.
inline constexpr std::string_view temporaryTagPrefix = "build-";

inline bool isBuiltImage(std::string_view name) {
  return name.starts_with(builtImagePrefix);
}

std::string builtImageName(std::string_view stack, std::string_view service, std::string_view tag);

}  // namespace docker
