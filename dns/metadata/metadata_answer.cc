#include "dns/metadata/metadata_answer.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "base/json.h"
#include "base/url.h"
#include "labels/text.h"

namespace metadata {
namespace {

using rapidjson::Value;

constexpr const char* elementNames[] = {"name", "uuid"};

const Value* elementOf(const Value& list, const std::string& wanted) {
  size_t place = 0;
  const char* last = wanted.data() + wanted.size();
  auto [end, error] = std::from_chars(wanted.data(), last, place);
  if (error == std::errc() && end == last)
    return place < list.Size() ? &list[static_cast<rapidjson::SizeType>(place)] : nullptr;
  for (const char* name : elementNames) {
    for (const Value& each : list.GetArray()) {
      if (base::text(each, name) == wanted) return &each;
    }
  }
  return nullptr;
}

const Value* below(const Value& value, const std::string& wanted) {
  if (value.IsArray()) return elementOf(value, wanted);
  return base::member(value, wanted.c_str());
}

bool isBranch(const Value& value) {
  return value.IsObject() || value.IsArray();
}

std::string listed(const Value& list) {
  std::string lines;
  size_t place = 0;
  for (const Value& each : list.GetArray()) {
    lines += std::to_string(place++);
    std::string_view name = base::text(each, elementNames[0]);
    if (name.empty()) name = base::text(each, elementNames[1]);
    if (!name.empty()) {
      lines += "=" + base::encodeQueryValue(name);
    } else if (isBranch(each)) {
      lines += "/";
    }
    lines += "\n";
  }
  return lines;
}

std::string asText(const Value& value) {
  if (value.IsNull()) return {};
  if (value.IsString()) return std::string(base::asText(value));
  if (value.IsArray()) return listed(value);
  if (!value.IsObject()) return base::JsonWriter().value(value).text();
  std::set<std::string> names;
  for (const auto& each : value.GetObject())
    names.insert(base::encodeQueryValue(base::asText(each.name)) +
                 (isBranch(each.value) ? "/\n" : "\n"));
  std::string lines;
  for (const std::string& each : names) lines += each;
  return lines;
}

}  // namespace

Form formOf(std::string_view accept) {
  std::string wanted = labels::lowered(accept);
  size_t structured = std::min(wanted.find("json"), wanted.find("yaml"));
  return structured < wanted.find("text/plain") ? Form::json : Form::text;
}

std::optional<std::vector<std::string>> pathIn(std::string_view text) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    std::string_view part = text.substr(0, text.find('/'));
    text.remove_prefix(std::min(part.size() + 1, text.size()));
    if (part.empty()) continue;
    std::optional<std::string> decoded = base::decodeQueryValue(part);
    if (!decoded) return std::nullopt;
    parts.push_back(std::move(*decoded));
  }
  return parts;
}

std::optional<std::string> valueAt(std::string_view json, const std::vector<std::string>& path,
                                   Form form) {
  const rapidjson::Document tree = base::parseJson(json);
  const Value* value = &tree;
  for (const std::string& each : path) {
    const Value* next = below(*value, each);
    if (!next) next = below(*value, labels::lowered(each));
    if (!next) return std::nullopt;
    value = next;
  }
  return form == Form::json ? base::JsonWriter().value(*value).text() : asText(*value);
}

}  // namespace metadata
