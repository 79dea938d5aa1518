#pragma once

// The services of a Compose project whose images are built. Pure.

#include <string>
#include <string_view>
#include <vector>

#include "workloads/apps/model/stack.h"

namespace apps {

struct ServiceBuild {
  std::string service;     // its key
  std::string definition;  // the JSON of its `build`, with `platforms` if the service has one
  std::string image = {};  // the name that the file gives it, if any
  std::vector<std::string> users = {};  // the keys of the services that run the image

  // Returns the name, with its tag, that `docker compose build` would give the image.
  std::string nameInCompose(const std::string& stack) const;
};

struct ProjectBuilds {
  std::vector<ServiceBuild> services;
  // Compose's output without these builds and the secrets that only they use. Their services have a
  // placeholder as their image.
  std::string json;
};

// `json` is Compose's output. A service with both `build` and `image` counts only with `buildsAll`
// or with `pull_policy: build`.
ProjectBuilds takeBuilds(const std::string& stack, const std::string& json, bool buildsAll);

// Empties the files, and drops the shell's variables, that only the secrets of builds refer to.
// `json` is that of ProjectBuilds; its secrets stay.
void forgetBuildSecrets(const std::string& stack, const std::string& json, Source& source);

// Gives the users of a build its image, and keeps them on nodes of the image's platform.
void useBuiltImage(const std::string& stack, const ServiceBuild& build, const BuiltImage& image,
                   StackSpecs& specs);

}  // namespace apps
