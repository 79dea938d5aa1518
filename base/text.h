#pragma once

// Small operations on text. Pure.

#include <string>
#include <string_view>
#include <vector>

namespace base {

// Removes spaces, tabs and line ends from both ends.
std::string_view trimmed(std::string_view text);
// Changes only ASCII letters, so UTF-8 stays valid.
std::string lowered(std::string_view text);
std::string joined(const std::vector<std::string>& words, std::string_view separator = ", ");

}  // namespace base
