#pragma once

// Spells the source of a mount as the engine reports it, so that two can be compared. Pure.

#include <filesystem>
#include <string>
#include <string_view>

namespace docker {

// Returns the name of a volume as it is, and a path without ".", ".." and needless slashes.
inline std::string cleanSource(std::string_view source) {
  if (!source.starts_with('/')) return std::string(source);
  return (std::filesystem::path(source) / "").lexically_normal().parent_path();
}

}  // namespace docker
