#pragma once

// Finds the directory of the host through which two services exchange files. Pure.

#include <map>
#include <string>

namespace services {

// Returns the directories that a ServiceSpec mounts. A value is true if the service can write to
// the directory.
std::map<std::string, bool> hostDirectoriesOf(const std::string& spec);

// Returns a directory that both ServiceSpecs mount, in whole or in part, and that at least one of
// them writes. Returns an empty string if there is none, or if one runs on every node.
std::string sharedDirectory(const std::string& spec, const std::string& other);

}  // namespace services
