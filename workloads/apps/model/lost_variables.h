#pragma once

// Finds the variables that a deploy would blank, as when a checkout lacks the .env file. Pure.

#include <set>
#include <string>
#include <vector>

#include "workloads/apps/model/stack.h"

namespace apps {

// Returns the variables that have a value in `before`, and that Compose's warnings report as unset.
// If `after` lacks the whole .env file, its variables are lost even where the files have a default.
std::set<std::string> lostVariables(const std::string& stack, const Source& before,
                                    const Source& after, const std::vector<std::string>& warnings);

// Returns a clause for an error, with the variables that the YAML files use as ${NAME} and that
// have no value, or an empty string. Other forms can be a part of a password.
std::string unsetVariablesHint(const std::string& stack, const Source& source);

}  // namespace apps
