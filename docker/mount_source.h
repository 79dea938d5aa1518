#pragma once

// Spells the source of a mount as the engine reports it, so that two can be compared. Pure.

#include <algorithm>
#include <array>
#include <filesystem>
#include <string>
#include <string_view>

#include "docker/compose_project.h"

namespace docker {

// Returns the name of a volume as it is, and a path without ".", ".." and needless slashes.
inline std::string cleanSource(std::string_view source) {
  if (!source.starts_with('/')) return std::string(source);
  return (std::filesystem::path(source) / "").lexically_normal().parent_path();
}

// The engine gives an anonymous volume 64 hexadecimal digits as its name.
inline bool isAnonymousVolume(std::string_view name) {
  return name.size() == 64 && name.find_first_not_of("0123456789abcdef") == name.npos;
}

// Returns false for sockets, devices and the kernel's file systems.
inline bool isDataSource(std::string_view source) {
  return !source.ends_with(".sock") && !isWithin(source, "/dev") && !isWithin(source, "/proc") &&
         !isWithin(source, "/sys");
}

// Returns true for the host's own files, which unrelated applications mount, often without ":ro".
inline bool isSystemPath(std::string_view source) {
  const std::string path = cleanSource(source);
  const std::array tops{"/etc/group",     "/etc/hosts",          "/etc/letsencrypt",
                        "/etc/localtime", "/etc/machine-id",     "/etc/passwd",
                        "/etc/pki",       "/etc/resolv.conf",    "/etc/ssl",
                        "/etc/timezone",  "/usr/share/zoneinfo", "/var/log"};
  return path == "/" || path == "/etc" || path == "/tmp" ||
         std::ranges::any_of(tops, [&path](const char* top) { return isWithin(path, top); });
}

}  // namespace docker
