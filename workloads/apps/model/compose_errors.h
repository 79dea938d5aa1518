#pragma once

// Adds to Compose's error messages what they leave out. Pure.

#include <string>
#include <vector>

#include "docker/compose_project.h"

namespace apps {

// Returns whether a later version of Compose might accept what caused this error.
bool mayNeedNewerCompose(const std::string& error);
// Adds the version of the node's Compose and the remedy to such an error. `version` may be empty.
std::string withComposeVersion(const std::string& error, const std::string& version);

// Adds the name of the faulty file to an error about YAML that has none. `documents` are the paths
// of the Compose files, in the order in which Compose reads them.
std::string withYamlFile(const std::string& error, const docker::Files& files,
                         const std::vector<std::string>& documents);

}  // namespace apps
