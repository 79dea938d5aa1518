#pragma once

// Reads YAML of any shape: maps, lists and texts within each other. Tags are ignored. Pure.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace base {

struct YamlNode {
  enum class Kind { text, list, map };
  Kind kind = Kind::text;
  std::string key;              // of a map's member
  std::string text;             // empty also for null
  std::vector<YamlNode> items;  // of a list or a map, in order

  // Returns the member of a map, or an empty text if there is none. Calls can be nested.
  const YamlNode& operator[](std::string_view name) const;
  bool has(std::string_view name) const;
};

inline constexpr size_t yamlTreeSizeLimit = size_t{64} * 1024;

// For the value of a variable or label. Returns the first document, or nothing for a text that is
// not YAML, is too long, is deeper than 16 levels or has aliases.
std::optional<YamlNode> parseYamlTree(std::string_view text);

// For a file. Returns its documents, with aliases and merge keys (<<) resolved. The failure has the
// code 400 for invalid YAML, and 413 for more than 64 levels or for aliases that expand to more
// than 100,000 values or 8 MB.
Result<std::vector<YamlNode>> parseYamlDocuments(std::string_view text);
// Returns the first document, or an empty text if there is none. Throws ApiError with status 400
// and the file's name.
YamlNode parseYamlFile(std::string_view text, std::string_view file);

}  // namespace base
