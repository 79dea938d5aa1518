#include "storage/replication/exclusions.h"

#include <fnmatch.h>

#include <algorithm>
#include <sstream>

#include "storage/replication/index.h"

namespace replication {

Exclusions::Exclusions(std::string_view lines) {
  std::istringstream in{std::string(lines)};
  for (std::string line; std::getline(in, line);) {
    if (!line.empty()) patterns_.push_back(line);
  }
  if (!patterns_.empty()) digest_ = digestOf(lines, 0);
}

bool Exclusions::matches(const std::string& path) const {
  return std::ranges::any_of(patterns_, [&](const std::string& pattern) {
    const bool isPath = pattern.starts_with('/');
    const char* subject = path.c_str() + (isPath ? 0 : path.rfind('/') + 1);
    return ::fnmatch(pattern.c_str() + isPath, subject, FNM_PATHNAME) == 0;
  });
}

bool Exclusions::covers(const std::string& path) const {
  for (size_t slash = path.find('/'); slash != path.npos; slash = path.find('/', slash + 1)) {
    if (matches(path.substr(0, slash))) return true;
  }
  return matches(path);
}

}  // namespace replication
