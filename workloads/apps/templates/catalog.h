#pragma once

// A whole catalog in any of the layouts, with the limits that hold for all of them. Pure. The
// functions throw base::ApiError.

#include <string>
#include <string_view>
#include <vector>

#include "workloads/apps/templates/format.h"

namespace templates {

inline constexpr size_t maxIconBytes = size_t{256} * 1024;

// Returns the paths of the files that readCatalog() needs. Throws if they exceed 64 MiB.
std::vector<std::string> selectCatalogFiles(const std::vector<docker::FileEntry>& files);

// Returns the templates by name. Each has a title, and an error or at least one version. Their
// texts are valid UTF-8 of limited length, and an icon is an image in `files`. Throws if there is
// no template, or there are too many.
std::vector<Template> readCatalog(const docker::Files& files);

// What one version declares, or why it cannot be installed.
struct DefinedVersion {
  Definition definition;  // its version is set in either case
  std::string error = {};
};
// Returns an element for each of the template's versions. Their names are unique.
std::vector<DefinedVersion> defineVersions(const Template& source);

struct LintResult {
  std::string name, version, error;
};
// Returns a result for each version, which it also renders with sample answers.
std::vector<LintResult> lintCatalog(const docker::Files& files);

// Throws if a stack cannot hold these files.
void checkVersionSize(const docker::Files& files);
// Returns the media type of an image by its file name, or nothing for another file.
std::string_view imageType(std::string_view path);

}  // namespace templates
