#include "base/yaml_writer.h"

#include <algorithm>
#include <cctype>

namespace base {
namespace {

// JSON's notation for scalars and empty collections is also YAML's.
std::string yamlScalar(const rapidjson::Value& json) {
  if (json.IsString()) {
    const std::string_view text = asText(json);
    auto isPlain = [](char each) {
      return std::isalnum(static_cast<unsigned char>(each)) ||
             std::string_view("_-./:@").find(each) != std::string_view::npos;
    };
    std::string lower(text);
    for (char& each : lower) each = static_cast<char>(std::tolower(each & 0x7f));
    const bool isKeyword =
        std::string_view(" y n yes no on off true false null ").find(" " + lower + " ") !=
        std::string_view::npos;
    if (!text.empty() &&
        (std::isalpha(static_cast<unsigned char>(text.front())) || text.front() == '/') &&
        text.back() != ':' && !isKeyword && std::ranges::all_of(text, isPlain))
      return std::string(text);
  }
  JsonWriter writer;
  return writer.value(json).text();
}

bool isYamlBlock(const rapidjson::Value& json) {
  return (json.IsObject() && !json.ObjectEmpty()) || (json.IsArray() && !json.Empty());
}

// The first line is already indented.
void writeYamlBlock(std::string& yaml, const rapidjson::Value& json, const std::string& indent) {
  if (!isYamlBlock(json)) {
    yaml += yamlScalar(json) + "\n";
    return;
  }
  const std::string inner = indent + "  ";
  size_t written = 0;
  for (const rapidjson::Value& each : elements(json)) {
    yaml.append(written++ ? indent : "").append("- ");
    writeYamlBlock(yaml, each, inner);
  }
  if (!json.IsObject()) return;
  for (const auto& each : json.GetObject()) {
    yaml.append(written++ ? indent : "").append(yamlScalar(each.name));
    yaml += isYamlBlock(each.value) ? ":\n" + inner : ": ";
    writeYamlBlock(yaml, each.value, inner);
  }
}

}  // namespace

std::string toYaml(const rapidjson::Value& json) {
  std::string yaml;
  writeYamlBlock(yaml, json, "");
  return yaml;
}

}  // namespace base
