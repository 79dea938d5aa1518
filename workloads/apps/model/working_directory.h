#pragma once

// The meaning of ${PWD} in a stack. In a path of the project it is the Compose file's directory, so
// that the path stays relative. In any other value it is that directory on the client. Pure.

#include <string>
#include <vector>

#include "docker/compose_variables.h"

namespace apps {

// Returns the value of PWD for Compose: a spelling of the directory that no other path has.
inline std::string markDirectory(const std::string& directory) {
  return directory + "/./.";
}

// Replaces that value in the output of `docker compose config --format=json`, which has one member
// on each line. Adds a warning if a value needs the client's directory and `variables` lack it.
std::string withWorkingDirectory(std::string json, const std::string& marked,
                                 const docker::Variables& variables,
                                 std::vector<std::string>& warnings);

}  // namespace apps
