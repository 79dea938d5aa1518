#include "workloads/apps/model/json_edit.h"

#include <algorithm>

namespace apps {
namespace {

std::string takePathSegment(std::string_view& path) {
  std::string segment(path.substr(0, path.find('.')));
  path.remove_prefix(std::min(segment.size() + 1, path.size()));
  return segment;
}

// RapidJSON's own copy would keep referring to the text of a textValue().
Json ownedCopy(const Json& value, rapidjson::Document::AllocatorType& memory) {
  if (value.IsString()) return {value.GetString(), value.GetStringLength(), memory};
  return {value, memory};
}

}  // namespace

const Json& at(const Json& json, std::string_view path) {
  const Json* found = &json;
  while (!path.empty()) found = &base::child(*found, takePathSegment(path).c_str());
  return *found;
}

std::string jsonText(const Json& json) {
  base::JsonWriter writer;
  return writer.value(json).text();
}

std::string plainText(const Json& json) {
  if (json.IsNull()) return {};
  return json.IsString() ? std::string(base::asText(json)) : jsonText(json);
}

std::map<std::string, const Json*> membersOf(const Json& object) {
  std::map<std::string, const Json*> members;
  if (!object.IsObject()) return members;
  for (const auto& each : object.GetObject()) members[plainText(each.name)] = &each.value;
  return members;
}

Labels textMembers(const Json& object) {
  Labels members;
  for (const auto& [name, value] : membersOf(object)) members[name] = plainText(*value);
  return members;
}

JsonEdit::JsonEdit(std::string_view text) : json_(base::parseJson(text)) {
  if (!json_.IsObject()) json_.SetObject();
}

Json& JsonEdit::memberOf(Json& object, std::string_view name) {
  if (!object.IsObject()) object.SetObject();
  const Json key = textValue(name);
  if (!object.HasMember(key)) {
    Json ownedKey = ownedCopy(key, json_.GetAllocator()), none;
    object.AddMember(ownedKey, none, json_.GetAllocator());
  }
  return object[key];
}

Json& JsonEdit::reach(std::string_view path) {
  Json* found = &json_;
  while (!path.empty()) found = &memberOf(*found, takePathSegment(path));
  return *found;
}

JsonEdit& JsonEdit::set(std::string_view path, const Json& value) {
  Json copy = ownedCopy(value, json_.GetAllocator());
  reach(path) = copy;
  return *this;
}

JsonEdit& JsonEdit::setText(std::string_view path, std::string_view text) {
  return set(path, textValue(text));
}

JsonEdit& JsonEdit::setTexts(std::string_view path, const std::vector<std::string>& texts) {
  reach(path).SetArray();
  for (const std::string& each : texts) append(path, textValue(each));
  return *this;
}

JsonEdit& JsonEdit::setLabels(std::string_view path, const Labels& labels) {
  reach(path).SetObject();
  for (const auto& [name, value] : labels) setMember(path, name, textValue(value));
  return *this;
}

JsonEdit& JsonEdit::setMember(std::string_view path, std::string_view name, const Json& value) {
  Json copy = ownedCopy(value, json_.GetAllocator());
  memberOf(reach(path), name) = copy;
  return *this;
}

JsonEdit& JsonEdit::append(std::string_view path, const Json& value) {
  Json copy = ownedCopy(value, json_.GetAllocator());
  Json& list = reach(path);
  if (!list.IsArray()) list.SetArray();
  list.PushBack(copy, json_.GetAllocator());
  return *this;
}

JsonEdit& JsonEdit::erase(std::string_view path) {
  const size_t dot = path.rfind('.');
  const std::string_view parent = path.substr(0, dot == path.npos ? 0 : dot);
  if (at(json_, parent).IsObject()) reach(parent).RemoveMember(textValue(path.substr(dot + 1)));
  return *this;
}

}  // namespace apps
