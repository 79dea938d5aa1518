#pragma once

// Reads and writes the kinds of JSON members that rules, silences and alerts share. Pure.

#include <chrono>
#include <optional>
#include <string>

#include "base/json.h"

namespace alerts {

using std::chrono::seconds;

// Throws base::ApiError unless the text is a JSON object.
rapidjson::Document parseRequest(std::string_view json);

// Each returns nothing for a missing member, and throws base::ApiError for an invalid one.
std::optional<std::string> textMember(const rapidjson::Value& json, const char* name);
std::optional<seconds> durationMember(const rapidjson::Value& json, const char* name);

// Returns the text on one line and cut to `limit` bytes, at the boundary of a character.
std::string boundedText(std::string text, size_t limit);

// Returns 12 hexadecimal digits that depend only on the text.
std::string shortIdOf(std::string_view text);

// Bytes of the name of an alert's object, and of a filter.
inline constexpr size_t maxObjectName = 256;

}  // namespace alerts
