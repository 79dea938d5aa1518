#include "labels/command.h"

#include "base/json.h"
#include "base/json_scanner.h"
#include "labels/words.h"

namespace labels {

// As in a Dockerfile, text that is not a JSON array is a shell command, such as `[ -f x ] && y`.
std::vector<std::string> commandIn(std::string_view value) {
  const std::string_view text = trimmed(value);
  if (text.empty()) return {};
  const bool isJson = text.starts_with('[') && base::JsonScanner(text, 2).value();
  const rapidjson::Document json = base::parseJson(isJson ? text : "null");
  if (!json.IsArray() && !text.starts_with("[\"") && !text.starts_with("['"))
    return {"/bin/sh", "-c", std::string(text)};
  std::vector<std::string> words;
  for (const rapidjson::Value& each : base::elements(json)) {
    if (each.IsString()) words.emplace_back(base::asText(each));
  }
  if (words.empty() || words[0].empty() || words.size() != base::elements(json).size())
    throw BadValue{0, shown(text) + R"( is not a JSON array of strings, such as ["sync", "-f"])"};
  return words;
}

std::chrono::milliseconds boundedDuration(std::string_view value, std::string_view range,
                                          std::chrono::milliseconds least,
                                          std::chrono::milliseconds most) {
  const std::optional<std::chrono::milliseconds> length = parseLongDuration(value);
  if (!length || *length < least || *length > most)
    throw BadValue{0, shown(value) + " is not a duration " + std::string(range)};
  return *length;
}

}  // namespace labels
