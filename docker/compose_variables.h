#pragma once

// Compose's variables: their substitution in a text, and the files that define them. Compose itself
// produces the values that services get. These functions predict which files and variables it will
// need, before it runs on a node that does not have them. Pure.

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"

namespace docker {

using Variables = std::map<std::string, std::string>;
// Returns the value of a variable, or nothing if it is not set. The value must outlive the caller's
// use of the function.
using VariableLookup = std::function<std::optional<std::string_view>(const std::string& name)>;

std::optional<std::string_view> findVariable(const Variables& variables, const std::string& name);

// Replaces $$, $NAME, ${NAME} and ${NAME:-WORD} with its relatives. It looks up every name, also in
// a WORD that is not used. A required variable that is missing is empty, because Compose reports
// it. Returns nothing if the text is invalid, or if the result is longer than `limit`.
std::optional<std::string> interpolate(std::string_view text, const VariableLookup& lookup,
                                       size_t limit);

// Adds the assignments of a .env file to `variables`. References to variables take their values
// from `overriding` first. It stops at an invalid line, or when the values exceed 1 MiB; the
// failure has the number of the line, but not its text.
base::Status readEnvFile(std::string_view text, const VariableLookup& overriding,
                         Variables& variables);

// Returns a .env file in which the assignments to the `overriding` variables have other names, so
// that the rest of the file refers to the overriding values. All lines keep their numbers.
std::string hideAssignments(std::string_view text, const Variables& overriding);

}  // namespace docker
