#include "base/request_members.h"

#include <algorithm>
#include <array>
#include <vector>

#include "base/api_error.h"
#include "base/go_json.h"
#include "base/json.h"

namespace base {
namespace {

struct MemberType {
  std::string_view word, description;
  bool (*fits)(const rapidjson::Value&);
};

constexpr std::array<MemberType, 4> memberTypes{
    {{"text", "a string", [](const rapidjson::Value& value) { return value.IsString(); }},
     {"flag", "true or false", [](const rapidjson::Value& value) { return value.IsBool(); }},
     {"list", "a list of strings",
      [](const rapidjson::Value& value) {
        return value.IsArray() && std::ranges::all_of(elements(value), &rapidjson::Value::IsString);
      }},
     {"map", "an object of strings", [](const rapidjson::Value& value) {
        if (!value.IsObject()) return false;
        bool areTexts = true;
        for (const auto& each : value.GetObject()) areTexts = areTexts && each.value.IsString();
        return areTexts;
      }}}};

struct DeclaredMembers {
  std::vector<GoMember> names;
  std::map<std::string_view, std::string_view> types;  // by name
  bool allowsOthers = false;

  explicit DeclaredMembers(std::string_view members) {
    while (!members.empty()) {
      const std::string_view word = members.substr(0, members.find(' '));
      members.remove_prefix(std::min(members.size(), word.size() + 1));
      if ((allowsOthers = word == "...")) return;
      const std::string_view name = word.substr(0, word.find(':'));
      names.push_back({name, &go::any});
      types[name] = word.substr(std::min(word.size(), name.size() + 1));
    }
  }

  void check(std::string_view name, const rapidjson::Value& value) const {
    constexpr size_t longestShown = 80;
    const auto declared = types.find(name);
    if (declared == types.end()) {
      if (allowsOthers) return;
      std::string why = "the body has the unknown member \"";
      why.append(name.substr(0, longestShown)).append(name.size() > longestShown ? "..." : "");
      why += "\"; valid members:";
      for (const GoMember& each : names) why.append(" ").append(each.name);
      throw ApiError(400, why);
    }
    const auto* type = std::ranges::find(memberTypes, declared->second, &MemberType::word);
    if (type != memberTypes.end() && !value.IsNull() && !type->fits(value))
      throw ApiError(400, std::string(name).append(" must be ").append(type->description));
  }
};

}  // namespace

std::string canonicalRequest(std::string body, std::string_view members) {
  const DeclaredMembers declared(members);
  const GoType type = go::object(declared.names);
  const rapidjson::Document given = parseJson(body);
  if (!given.IsObject()) return body;
  GoReading reading = readAsGo(body, type);
  if (!reading.fault.empty()) throw ApiError(400, reading.fault);
  const rapidjson::Document json = parseJson(reading.text);
  if (!json.IsObject()) throw ApiError(400, "the body must be a JSON object");
  for (const auto& each : json.GetObject()) declared.check(asText(each.name), each.value);
  return std::move(reading.text);
}

}  // namespace base
