#pragma once

// Turns the builds of a project in a Git repository into a file for `docker buildx bake`. Every key
// of `build` is mapped, causes a warning, or is refused. The file names nothing outside of the
// builder's directory, in which `source` is the checkout and `secrets/N` are the secrets. Pure.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "workloads/apps/model/project_builds.h"

namespace apps {

struct BakeOptions {
  std::string stack;
  std::string directory;  // of the first Compose file, in the repository
  std::string tag;        // of the results
  // Returns a path of the repository without its links, or nothing if they lead out of it.
  std::function<std::optional<std::string>(const std::string& path)> resolve;
  bool isPreview = true, isRestricted = true;
  std::map<std::string, std::string> dockerfiles = {};  // their texts by path, if they are known
  std::function<bool(const std::string& path)> hasFile = [](const std::string&) { return false; };
};

struct BakeFile {
  struct Target {
    std::string service, name, tag;
    std::string dockerfile;  // its path in the repository; empty if it is inline or remote
    std::string inlineDockerfile;
    std::map<std::string, std::string> arguments;
  };
  std::string json;
  std::vector<Target> targets;
  std::vector<std::string> paths;    // of the repository, which the builds read
  std::vector<std::string> secrets;  // the keys of the project's secrets, by N
  std::vector<std::string> images;   // that the builds may start from
  std::vector<std::string> warnings;
  bool usesHostNetwork = false;
};

// Throws base::ApiError with status 400.
BakeFile bakeFileOf(const std::vector<ServiceBuild>& builds, const BakeOptions& options);

}  // namespace apps
