#include "base/fields.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "base/api_error.h"
#include "base/http.h"
#include "base/spelling.h"
#include "base/text.h"
#include "base/utf8.h"

namespace base {
namespace {

using JsonKind = JsonType::Kind;

template <class T>
T& valueAt(void* value) {
  return *static_cast<T*>(value);
}

bool hasDefault(const JsonType& type, void* value) {
  switch (type.kind) {
    case JsonKind::text:
      return valueAt<std::string>(value).empty();
    case JsonKind::flag:
      return !valueAt<bool>(value);
    case JsonKind::integer:
      return valueAt<int64_t>(value) == 0;
    case JsonKind::count:
      return valueAt<uint64_t>(value) == 0;
    case JsonKind::number:
      return valueAt<double>(value) == 0;
    case JsonKind::raw:
      return valueAt<RawJson>(value).text.empty();
    case JsonKind::object:
      return false;
    default:
      bool isEmpty = true;
      type.each(value, [&isEmpty](std::string_view, void*) { isEmpty = false; });
      return isEmpty;
  }
}

// JSON has no infinity. A whole number is written without a fraction.
void writeNumber(JsonWriter& json, double number) {
  constexpr double largestExact = 1e15;
  if (!std::isfinite(number)) number = 0;
  if (number == std::trunc(number) && std::abs(number) < largestExact) {
    json.value(static_cast<int64_t>(number));
  } else {
    json.value(rapidjson::Value(number));
  }
}

void writeValue(JsonWriter& json, const JsonType& type, void* value, bool omitsDefaults) {
  const auto writeElement = [&](std::string_view key, void* element) {
    if (type.kind == JsonKind::map) json.key(key);
    writeValue(json, *type.element, element, omitsDefaults);
  };
  switch (type.kind) {
    case JsonKind::text:
      json.value(std::string_view(valueAt<std::string>(value)));
      break;
    case JsonKind::flag:
      json.value(valueAt<bool>(value));
      break;
    case JsonKind::integer:
      json.value(valueAt<int64_t>(value));
      break;
    case JsonKind::count:
      json.value(valueAt<uint64_t>(value));
      break;
    case JsonKind::number:
      writeNumber(json, valueAt<double>(value));
      break;
    case JsonKind::raw:
      json.raw(hasDefault(type, value) ? std::string_view("null") : valueAt<RawJson>(value).text);
      break;
    case JsonKind::optional:
      if (hasDefault(type, value)) json.raw("null");
      type.each(value, std::cref(writeElement));
      break;
    case JsonKind::list:
      json.list();
      type.each(value, std::cref(writeElement));
      json.endList();
      break;
    case JsonKind::map:
      json.object();
      type.each(value, std::cref(writeElement));
      json.endObject();
      break;
    case JsonKind::object:
      json.object();
      for (const Fields::Field& field : Fields::of(type, value)) {
        const JsonKind kind = field.type->kind;
        const bool mayOmit = omitsDefaults || kind == JsonKind::optional || kind == JsonKind::raw;
        if (!mayOmit || !hasDefault(*field.type, field.value))
          writeValue(json.key(field.name), *field.type, field.value, omitsDefaults);
      }
      json.endObject();
      break;
  }
}

bool fitsType(const rapidjson::Value& json, const JsonType& type) {
  switch (type.kind) {
    case JsonKind::text:
      return json.IsString();
    case JsonKind::flag:
      return json.IsBool();
    case JsonKind::integer:
      return json.IsInt64();
    case JsonKind::count:
      return json.IsUint64();
    case JsonKind::number:
      return json.IsNumber();
    case JsonKind::raw:
      return true;
    case JsonKind::optional:
      return json.IsNull() || fitsType(json, *type.element);
    case JsonKind::list:
      return json.IsArray();
    default:
      return json.IsObject();
  }
}

std::string describeType(const JsonType& type) {
  switch (type.kind) {
    case JsonKind::text:
      return "a string";
    case JsonKind::flag:
      return "true or false";
    case JsonKind::integer:
      return "a whole number";
    case JsonKind::count:
      return "a whole number, 0 or more";
    case JsonKind::number:
      return "a number";
    case JsonKind::raw:
      return "a JSON value";
    case JsonKind::optional:
      return describeType(*type.element);
    case JsonKind::object:
      return "a JSON object";
    default:
      return std::string(type.kind == JsonKind::list ? "a list" : "an object") +
             (describeType(*type.element) == "a string" ? " of strings" : "");
  }
}

// A client's text, cut to a length that suits a message.
std::string excerpt(std::string_view text) {
  constexpr size_t longest = 80;
  const std::string_view start = textPrefix(text.substr(0, longest));
  return std::string(start).append(start.size() < text.size() ? "..." : "");
}

// Returns the code unit of the escape \uXXXX at the start of `json`, or 0.
unsigned escapedCodeUnit(std::string_view json) {
  unsigned unit = 0;
  if (json.size() < 6 || !json.starts_with("\\u")) return 0;
  return std::from_chars(&json[2], &json[2] + 4, unit, 16).ptr == &json[2] + 4 ? unit : 0;
}

// Each byte that is not UTF-8, and each lone surrogate, becomes U+FFFD, as in an engine. Otherwise
// a stored string would make later responses invalid JSON.
std::string withValidText(std::string_view json) {
  std::string valid;
  valid.reserve(json.size());
  while (!json.empty()) {
    const unsigned half = escapedCodeUnit(json) & 0xFC00;
    const bool isPair = half == 0xD800 && (escapedCodeUnit(json.substr(6)) & 0xFC00) == 0xDC00;
    const bool isLone = !isPair && (half == 0xD800 || half == 0xDC00);
    const size_t size = isPair ? 12 : isLone ? 6 : json.starts_with("\\\\") ? 2 : 1;
    valid.append(isLone ? replacementCharacter : json.substr(0, size));
    json.remove_prefix(size);
  }
  return repairedUtf8(valid);
}

// Its depth is that of the type, whatever the JSON holds.
class JsonReader {
 public:
  JsonReader(bool isStrict, std::vector<std::string>* warnings)
      : isStrict_(isStrict), warnings_(warnings) {}

  void read(const rapidjson::Value& json, const JsonType& type, void* value) {
    if (!fitsType(json, type)) return refuse("must be " + describeType(type));
    if (type.kind == JsonKind::text) valueAt<std::string>(value) = asText(json);
    if (type.kind == JsonKind::flag) valueAt<bool>(value) = json.GetBool();
    if (type.kind == JsonKind::integer) valueAt<int64_t>(value) = json.GetInt64();
    if (type.kind == JsonKind::count) valueAt<uint64_t>(value) = json.GetUint64();
    if (type.kind == JsonKind::number) valueAt<double>(value) = json.GetDouble();
    if (type.kind == JsonKind::raw) readRaw(json, valueAt<RawJson>(value));
    if (type.kind == JsonKind::object) readObject(json, Fields::of(type, value));
    if (type.element) readElements(json, type, value);
  }

 private:
  void refuse(const std::string& why) const {
    if (!isStrict_) return;
    std::string subject;
    for (const std::string_view each : path_)
      subject.append(subject.empty() ? "" : ".").append(excerpt(each));
    throw ApiError(400, (subject.empty() ? "the body" : subject) + " " + why);
  }

  // RapidJSON's writer recurses.
  static bool isShallow(const rapidjson::Value& json, int levels) {
    if (levels == 0) return false;
    const auto fits = [levels](const auto& each) { return isShallow(each, levels - 1); };
    if (!json.IsObject()) return std::ranges::all_of(elements(json), fits);
    bool allFit = true;
    for (const auto& each : json.GetObject()) allFit = allFit && fits(each.value);
    return allFit;
  }

  void readRaw(const rapidjson::Value& json, RawJson& raw) const {
    constexpr int maxLevels = 64;
    if (!isShallow(json, maxLevels)) return refuse("is nested too deeply");
    raw.text = json.IsNull() ? "" : JsonWriter().value(json).text();
  }

  void readElements(const rapidjson::Value& json, const JsonType& type, void* container) {
    const JsonType& element = *type.element;
    type.reset(container);
    if (type.kind == JsonKind::optional) {
      if (!json.IsNull()) read(json, element, type.add(container, {}));
    } else if (type.kind == JsonKind::list) {
      for (const rapidjson::Value& each : elements(json)) {
        if (!fitsType(each, element)) return refuse("must be " + describeType(type));
        read(each, element, type.add(container, {}));
      }
    } else {
      for (const auto& each : json.GetObject()) {
        path_.push_back(asText(each.name));
        if (fitsType(each.value, element)) {
          read(each.value, element, type.add(container, path_.back()));
        } else {
          refuse("must be " + describeType(element));
        }
        path_.pop_back();
      }
    }
  }

  void readObject(const rapidjson::Value& json, const std::vector<Fields::Field>& fields) {
    for (const auto& each : json.GetObject()) {
      const std::string_view name = asText(each.name);
      const auto field = std::ranges::find_if(
          fields, [name](const auto& known) { return equalsIgnoreCase(known.name, name); });
      if (field == fields.end()) {
        if (isStrict_) reportUnknown(name, fields);
        continue;
      }
      path_.push_back(field->name);
      field->type->reset(field->value);
      if (!each.value.IsNull()) read(each.value, *field->type, field->value);
      path_.pop_back();
    }
    for (size_t i = 0; isStrict_ && i < fields.size(); i++) {
      path_.push_back(fields[i].name);
      validate(fields[i]);
      path_.pop_back();
    }
  }

  void validate(const Fields::Field& field) const {
    const bool isMissing = hasDefault(*field.type, field.value);
    if (isMissing && !field.isRequired) return;
    if (field.choices.empty()) return isMissing ? refuse("is required") : void();
    std::string given;
    const auto take = [&given](std::string_view, void* text) {
      given = valueAt<std::string>(text);
    };
    field.type->element ? field.type->each(field.value, take) : take({}, field.value);
    std::vector<std::string> choices = choicesOf(field);
    if (std::ranges::contains(choices, given)) return;
    const std::string last = std::move(choices.back());
    choices.pop_back();
    refuse("must be " + joined(choices) + " or " + last + ", not \"" + excerpt(given) + "\"");
  }

  void reportUnknown(std::string_view name, const std::vector<Fields::Field>& fields) {
    constexpr size_t maxWarnings = 20;
    if (warnings_) {
      if (warnings_->size() < maxWarnings)
        warnings_->push_back("the unknown member \"" + excerpt(name) + "\" was ignored");
      return;
    }
    std::vector<std::string> names;
    names.reserve(fields.size());
    for (const Fields::Field& each : fields) names.emplace_back(each.name);
    const std::string meant = nearest(name, names), valid = "valid members: " + joined(names, " ");
    refuse("has the unknown member \"" + excerpt(name) + "\"; " +
           (meant.empty() ? valid : "did you mean " + meant + "? (" + valid + ")"));
  }

  const bool isStrict_;
  std::vector<std::string>* const warnings_;
  std::vector<std::string_view> path_;
};

}  // namespace

Fields& Fields::add(const char* name, const JsonType& type, void* value, const char* help) {
  all_.push_back({name, help, {}, &type, value, false});
  return *this;
}

Fields& Fields::required() {
  all_.back().isRequired = true;
  return *this;
}

Fields& Fields::oneOf(const char* words) {
  all_.back().choices = words;
  return *this;
}

std::vector<Fields::Field> Fields::of(const JsonType& type, void* object) {
  constexpr size_t usualCount = 12;
  Fields fields;
  fields.all_.reserve(usualCount);
  type.fields(object, fields);
  return std::move(fields.all_);
}

std::vector<std::string> choicesOf(const Fields::Field& field) {
  std::vector<std::string> words;
  for (std::string_view rest = field.choices; !rest.empty();) {
    words.emplace_back(rest.substr(0, rest.find(' ')));
    rest.remove_prefix(std::min(rest.size(), words.back().size() + 1));
  }
  return words;
}

void writeJson(JsonWriter& json, const JsonType& type, const void* value, bool omitsDefaults) {
  // One list of fields serves reading and writing, so it is not const. Writing changes nothing.
  writeValue(json, type, const_cast<void*>(value), omitsDefaults);
}

void readJson(const rapidjson::Value& json, const JsonType& type, void* value) {
  JsonReader(false, nullptr).read(json, type, value);
}

void readRequest(std::string_view body, const JsonType& type, void* value,
                 std::vector<std::string>* warnings) {
  JsonReader(true, warnings)
      .read(parseJson(withValidText(body.empty() ? "{}" : body)), type, value);
}

}  // namespace base
