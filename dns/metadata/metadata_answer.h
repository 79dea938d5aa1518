#pragma once

// One value of the tree as a client of Rancher's metadata service gets it. Pure.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace metadata {

enum class Form { text, json };

// What the header Accept asks for; text if it says nothing of JSON. YAML is JSON as well.
Form formOf(std::string_view accept);

// The parts of a request's path, decoded; nothing if they cannot be.
std::optional<std::vector<std::string>> pathIn(std::string_view text);

// The value in `json` to which `path` leads: by the names of members, by the places of a list's
// elements or by their `name` or `uuid`. As text a branch is the list of what is below it, a line
// each. Nothing if it leads nowhere.
std::optional<std::string> valueAt(std::string_view json, const std::vector<std::string>& path,
                                   Form form);

}  // namespace metadata
