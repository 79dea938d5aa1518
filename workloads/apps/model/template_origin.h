#pragma once

// The template from which a stack was installed.

#include <string>

namespace apps {

struct TemplateOrigin {
  std::string catalog, name, version;
  std::string format;  // see workloads/apps/templates/format.h
  std::string digest;  // of the version's files, which can change without a new version
  bool operator==(const TemplateOrigin&) const = default;
};

}  // namespace apps
