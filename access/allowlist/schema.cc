#include "access/allowlist/schema.h"

#include <algorithm>
#include <utility>

#include "access/allowlist/exceptions.h"
#include "base/go_json.h"
#include "labels/text.h"

namespace allowlist {

struct Shape::Parts {
  base::GoType type;
  bool isDropped = false;
  Shape element;
  std::vector<Field> fields;
  std::vector<base::GoMember> members;
};

namespace {

using Kind = base::GoType::Kind;

constexpr size_t maxRefusedFields = 64;
constexpr size_t maxReferences = 1024;
constexpr int maxRequestDepth = 3;  // a container, its sidekick, and the sidekick's labels

Shape shapeOf(Kind kind, Rule rule, Shape element = {}) {
  auto parts = std::make_shared<Shape::Parts>();
  parts->type.kind = kind;
  if (element.parts) parts->type.element = &element.parts->type;
  parts->element = std::move(element);
  return {std::move(parts), rule};
}

bool isEmptyValue(const rapidjson::Value& value, int levels = 3) {
  if (value.IsString()) return value.GetStringLength() == 0;
  if (value.IsNumber()) return value.IsInt() && value.GetInt() == 0;
  if (value.IsArray()) return value.Empty();
  if (!value.IsObject()) return !value.IsTrue();
  for (const auto& each : value.GetObject()) {
    if (levels == 0 || !isEmptyValue(each.value, levels - 1)) return false;
  }
  return true;
}

// Returns what the value should be, or nullptr if it is that.
const char* expectedType(const rapidjson::Value& value, Kind kind) {
  switch (kind) {
    case Kind::any: {
      const auto isText = [](const rapidjson::Value& each) { return each.IsString(); };
      const bool isList = value.IsArray() && std::ranges::all_of(base::elements(value), isText);
      return value.IsString() || isList ? nullptr : "a string or a list of strings";
    }
    case Kind::text:
      return value.IsString() ? nullptr : "a string";
    case Kind::number:
      return value.IsInt64() ? nullptr : "an integer";
    case Kind::truth:
      return value.IsBool() ? nullptr : "true or false";
    case Kind::list:
      return value.IsArray() ? nullptr : "a list";
    default:
      return value.IsObject() ? nullptr : "an object";
  }
}

}  // namespace

namespace shape {

Shape text(Rule rule) {
  return shapeOf(Kind::text, rule);
}

Shape number(Rule rule) {
  return shapeOf(Kind::number, rule);
}

Shape truth() {
  return shapeOf(Kind::truth, nullptr);
}

Shape texts(Rule ofEach) {
  return listOf(text(ofEach));
}

Shape command() {
  return shapeOf(Kind::any, nullptr);
}

Shape listOf(Shape element, Rule rule) {
  return shapeOf(Kind::list, rule, std::move(element));
}

Shape mapOf(Shape element, Rule rule) {
  return shapeOf(Kind::map, rule, std::move(element));
}

Shape object(std::vector<Field> fields, Rule rule) {
  auto parts = std::make_shared<Shape::Parts>();
  parts->members.reserve(fields.size());
  for (const Field& each : fields) parts->members.push_back({each.name, &each.shape.parts->type});
  parts->fields = std::move(fields);
  parts->type = base::go::pointerTo(parts->members);
  return {std::move(parts), rule};
}

Shape dropped(Rule rule) {
  auto parts = std::make_shared<Shape::Parts>();
  parts->isDropped = true;
  return {std::move(parts), rule};
}

}  // namespace shape

std::vector<Field> joined(std::vector<Field> first, const std::vector<Field>& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

Check::Within::Within(Check& check, std::string_view field)
    : check_(check), size_(check.path_.size()) {
  check.path_.append(size_ == 0 ? "" : ".").append(field.substr(0, 200));
}

Check::Within::Within(Check& check, size_t index) : check_(check), size_(check.path_.size()) {
  check.path_.append("[").append(std::to_string(index)).append("]");
}

std::string Check::read(std::string_view json, const Shape& shape) {
  if (depth_ == maxRequestDepth) return invalid("requests are nested too deeply"), std::string();
  const base::GoReading reading = base::readAsGo(json, shape.parts->type);
  if (!reading.fault.empty()) return invalid("invalid JSON: " + reading.fault), std::string();
  if (!reading.after.empty()) return invalid("unexpected content after JSON"), std::string();
  const rapidjson::Document document =
      base::parseJson(reading.text == "null" ? "{}" : reading.text);
  if (!document.IsObject()) return invalid("must be an object"), std::string();
  base::JsonWriter out;
  depth_++;
  walk(document, shape, out);
  depth_--;
  return out.text();
}

void Check::walk(const rapidjson::Value& value, const Shape& shape, base::JsonWriter& out) {
  const Kind kind = shape.parts->type.kind;
  if (const char* expected = expectedType(value, kind)) {
    out.value(rapidjson::Value());
    return invalid(std::string("must be ") + expected);
  }
  if (kind == Kind::list) {
    out.list();
    for (rapidjson::SizeType i = 0; i < value.Size(); i++) {
      const Within element(*this, i);
      walk(value[i], shape.parts->element, out);
    }
    out.endList();
  } else if (kind == Kind::map) {
    out.object();
    for (const auto& each : value.GetObject()) {
      const Within entry(*this, base::asText(each.name));
      out.key(base::asText(each.name));
      if (each.value.IsNull()) {
        out.value(each.value);
      } else {
        walk(each.value, shape.parts->element, out);
      }
    }
    out.endObject();
  } else if (kind == Kind::pointer) {
    walkFields(value, shape, out);
  } else {
    out.value(value);
  }
  if (shape.rule) shape.rule(*this, value);
}

void Check::walkFields(const rapidjson::Value& object, const Shape& shape, base::JsonWriter& out) {
  const std::vector<Field>& fields = shape.parts->fields;
  out.object();
  for (const auto& each : object.GetObject()) {
    if (each.value.IsNull()) continue;
    // readAsGo() has given each listed field the spelling of the list.
    const std::string_view name = base::asText(each.name);
    const auto field = std::ranges::find(fields, name, &Field::name);
    const Within within(*this, name);
    if (field == fields.end()) {
      if (!isEmptyValue(each.value)) refuse("set this field");
    } else if (!field->shape.parts->isDropped) {
      walk(each.value, field->shape, out.key(name));
    } else if (field->shape.rule) {
      field->shape.rule(*this, each.value);
    }
  }
  out.endObject();
}

Verdict Check::finish(std::string body) {
  if (verdict_.isAllowed()) verdict_.body = std::move(body);
  return std::move(verdict_);
}

void Check::refuse(std::string_view action) {
  invalid(refusalText(rules_, action));
}

void Check::need(std::string_view exception, std::string_view action) {
  if (!hasException(rules_, exception)) invalid(refusalText(rules_, action, exception));
}

void Check::invalid(std::string_view why) {
  std::vector<std::string>& fields = verdict_.refusedFields;
  if (fields.size() == maxRefusedFields) return;
  std::string field = path_.empty() ? "request body" : printable(path_);
  if (verdict_.isAllowed()) verdict_.refusal.append(field).append(": ").append(why);
  if (std::ranges::find(fields, field) == fields.end()) fields.push_back(std::move(field));
}

void Check::refer(Reference::Kind kind, std::string_view name) {
  // The name in a request is judged by all of its readings.
  if (kind == Reference::Kind::container && !isStored() && name.starts_with('/'))
    name.remove_prefix(std::min(name.find_first_not_of('/'), name.size()));
  if (name.empty()) return;
  const auto isSame = [&](const Reference& each) { return each.kind == kind && each.name == name; };
  if (verdict_.references.size() == maxReferences)
    return invalid("a request can refer to at most 1024 objects");
  if (std::ranges::none_of(verdict_.references, isSame))
    verdict_.references.push_back({kind, std::string(name), printable(path_)});
}

bool isAmong(std::string_view word, std::string_view words) {
  while (!words.empty()) {
    const size_t end = std::min(words.find(' '), words.size());
    if (words.substr(0, end) == word) return true;
    words.remove_prefix(std::min(end + 1, words.size()));
  }
  return false;
}

std::string printable(std::string_view text) {
  constexpr size_t most = 300;
  std::string shown(text.substr(0, most));
  for (char& each : shown) {
    // A character that is cut in two would not be valid UTF-8.
    const auto byte = static_cast<unsigned char>(each);
    if (byte < 0x20 || byte == 0x7f || (byte >= 0x80 && text.size() >= 200)) each = '?';
  }
  return text.size() > most ? shown + "..." : shown;
}

}  // namespace allowlist
