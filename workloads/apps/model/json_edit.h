#pragma once

// Reads and changes JSON by paths such as "TaskTemplate.Placement.Constraints". Pure.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"

namespace apps {

using Json = rapidjson::Value;
using Labels = std::map<std::string, std::string>;

// Returns a null value if there is nothing at the path. An empty path is the value itself.
const Json& at(const Json& json, std::string_view path);
// Returns a string's text, nothing for null, and the JSON of any other value.
std::string plainText(const Json& json);
std::string jsonText(const Json& json);
// Returns the members of an object in plainText(), and nothing for any other value.
Labels textMembers(const Json& object);
// Returns the members of an object by name, and nothing for any other value.
std::map<std::string, const Json*> membersOf(const Json& object);

// A JSON object under construction. Setting a path creates the objects that lead to it.
class JsonEdit {
 public:
  JsonEdit() { json_.SetObject(); }
  explicit JsonEdit(std::string_view text);

  JsonEdit& set(std::string_view path, const Json& value);
  JsonEdit& set(std::string_view path, const JsonEdit& value) { return set(path, value.json_); }
  JsonEdit& setText(std::string_view path, std::string_view text);
  JsonEdit& setNumber(std::string_view path, int64_t number) { return set(path, Json(number)); }
  JsonEdit& setFlag(std::string_view path, bool flag) { return set(path, Json(flag)); }
  JsonEdit& setTexts(std::string_view path, const std::vector<std::string>& texts);
  JsonEdit& setLabels(std::string_view path, const Labels& labels);
  // Sets a member of the object at the path. Its name may contain dots.
  JsonEdit& setMember(std::string_view path, std::string_view name, const Json& value);
  JsonEdit& append(std::string_view path, const Json& value);
  JsonEdit& append(std::string_view path, const JsonEdit& value) {
    return append(path, value.json_);
  }
  JsonEdit& erase(std::string_view path);

  const Json& json() const { return json_; }
  const Json& operator[](std::string_view path) const { return at(json_, path); }
  std::string text() const { return jsonText(json_); }

 private:
  Json& reach(std::string_view path);
  Json& memberOf(Json& object, std::string_view name);

  rapidjson::Document json_;
};

// Returns a string value that refers to `text`.
inline Json textValue(std::string_view text) {
  return Json(rapidjson::StringRef(text.empty() ? "" : text.data(), text.size()));
}

}  // namespace apps
