#pragma once

// What the types of all routes are made of.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/fields.h"

namespace api {

using base::Fields;
using base::RawJson;
using Text = std::string;
using Texts = std::vector<std::string>;
using TextMap = std::map<std::string, std::string>;
// Changes to a map: null removes a key.
using MapChanges = std::map<std::string, std::optional<std::string>>;

inline constexpr const char* unixTime = "Seconds since 1970.";

struct Empty {
  void fields(Fields&) {}
};

// The body of every response with an error status.
struct Error {
  Text message;
  void fields(Fields& f) { f("message", message); }
};

}  // namespace api
