#pragma once

// Where the official images of PostgreSQL, MySQL, MariaDB and MongoDB have their data. Pure.

#include <string_view>

namespace docker {

// `target` is a mount's path in the container.
inline bool isDatabaseDirectory(std::string_view target) {
  if (target.ends_with('/')) target.remove_suffix(1);
  return target == "/var/lib/postgresql" || target.starts_with("/var/lib/postgresql/") ||
         target == "/var/lib/mysql" || target == "/data/db";
}

}  // namespace docker
