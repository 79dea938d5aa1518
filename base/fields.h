#pragma once

// JSON for plain structs. A struct lists its fields once, and that list drives encoding, decoding,
// validation and the description of the API. Pure.
//
//   struct Silence {
//     std::string rule;
//     std::optional<int64_t> until;
//     void fields(base::Fields& f) { f("Rule", rule).required()("Until", until, "Unix time."); }
//   };
//
// A field is a string, bool, int64_t, uint64_t, double or RawJson, another such struct, or an
// optional, vector or string-keyed map of these. An empty optional is omitted from a struct, and is
// null elsewhere. The templates only build tables, so that a struct adds little to the build time.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <typeinfo>
#include <vector>

#include "base/json.h"

namespace base {

// Any JSON value, as text. It is omitted if it is empty.
struct RawJson {
  std::string text;
};

class Fields;

struct JsonType {
  enum class Kind : uint8_t {
    text,
    flag,
    integer,
    count,
    number,
    raw,
    optional,
    list,
    map,
    object
  };
  using Visit = std::function<void(std::string_view key, void* element)>;
  // One type for all values, because each shared_ptr<T> would add dozens of functions to the build.
  using Owned = std::unique_ptr<void, void (*)(void*)>;

  Kind kind;
  void (*reset)(void* value) = nullptr;
  // For an optional, a list and a map.
  const JsonType* element = nullptr;
  void* (*add)(void* container, std::string_view key) = nullptr;
  void (*each)(void* container, const Visit& visit) = nullptr;
  // For an object.
  void (*fields)(void* object, Fields& fields) = nullptr;
  Owned (*make)() = nullptr;
  const std::type_info* info = nullptr;
};

template <class T>
JsonType::Owned makeJsonValue() {
  return {static_cast<void*>(new T()), [](void* value) { delete static_cast<T*>(value); }};
}

template <class T>
struct JsonTypeOf {
  static constexpr JsonType type{
      .kind = JsonType::Kind::object,
      .reset = [](void* value) { *static_cast<T*>(value) = T(); },
      .fields = [](void* object, Fields& fields) { static_cast<T*>(object)->fields(fields); },
      .make = makeJsonValue<T>,
      .info = &typeid(T)};
};
template <class T, JsonType::Kind kind>
struct ScalarJsonType {
  static constexpr JsonType type{kind, [](void* value) { *static_cast<T*>(value) = T(); }};
};
template <>
struct JsonTypeOf<std::string> : ScalarJsonType<std::string, JsonType::Kind::text> {};
template <>
struct JsonTypeOf<bool> : ScalarJsonType<bool, JsonType::Kind::flag> {};
template <>
struct JsonTypeOf<int64_t> : ScalarJsonType<int64_t, JsonType::Kind::integer> {};
template <>
struct JsonTypeOf<uint64_t> : ScalarJsonType<uint64_t, JsonType::Kind::count> {};
template <>
struct JsonTypeOf<double> : ScalarJsonType<double, JsonType::Kind::number> {};
template <>
struct JsonTypeOf<RawJson> : ScalarJsonType<RawJson, JsonType::Kind::raw> {};

template <class T>
struct JsonTypeOf<std::optional<T>> {
  static auto& of(void* value) { return *static_cast<std::optional<T>*>(value); }
  static void reset(void* value) { of(value).reset(); }
  static void* add(void* value, std::string_view) { return &of(value).emplace(); }
  static void each(void* value, const JsonType::Visit& visit) {
    if (of(value)) visit({}, &*of(value));
  }
  static constexpr JsonType type{JsonType::Kind::optional, reset, &JsonTypeOf<T>::type, add, each};
};
template <class T>
struct JsonTypeOf<std::vector<T>> {
  static auto& of(void* value) { return *static_cast<std::vector<T>*>(value); }
  static void reset(void* value) { of(value).clear(); }
  static void* add(void* value, std::string_view) { return &of(value).emplace_back(); }
  static void each(void* value, const JsonType::Visit& visit) {
    for (T& element : of(value)) visit({}, &element);
  }
  static constexpr JsonType type{JsonType::Kind::list, reset, &JsonTypeOf<T>::type, add, each};
};
template <class T>
struct JsonTypeOf<std::map<std::string, T>> {
  static auto& of(void* value) { return *static_cast<std::map<std::string, T>*>(value); }
  static void reset(void* value) { of(value).clear(); }
  static void* add(void* value, std::string_view key) { return &of(value)[std::string(key)]; }
  static void each(void* value, const JsonType::Visit& visit) {
    for (auto& [key, element] : of(value)) visit(key, &element);
  }
  static constexpr JsonType type{JsonType::Kind::map,
                                 reset,
                                 &JsonTypeOf<T>::type,
                                 add,
                                 each,
                                 nullptr,
                                 makeJsonValue<std::map<std::string, T>>};
};

class Fields {
 public:
  struct Field {
    std::string_view name, help, choices;
    const JsonType* type;
    void* value;
    bool isRequired;
  };

  // The texts are literals.
  template <class T>
  Fields& operator()(const char* name, T& value, const char* help = "") {
    return add(name, JsonTypeOf<T>::type, &value, help);
  }
  // These two apply to the field that was listed last, and are checked in requests. A string that
  // is required cannot be empty, and any other string can. `words` are separated by spaces.
  Fields& required();
  Fields& oneOf(const char* words);

  static std::vector<Field> of(const JsonType& type, void* object);

 private:
  Fields& add(const char* name, const JsonType& type, void* value, const char* help);

  std::vector<Field> all_;
};

std::vector<std::string> choicesOf(const Fields::Field& field);

// With `omitsDefaults`, a field that is not optional is omitted if it is empty, false or 0.
void writeJson(JsonWriter& json, const JsonType& type, const void* value, bool omitsDefaults);
// Skips unknown members and values of the wrong type.
void readJson(const rapidjson::Value& json, const JsonType& type, void* value);
// Throws ApiError (400) with the path of the first member that is invalid. Unknown members are
// invalid too, unless `warnings` is given, which then names them. An empty body is an empty object.
void readRequest(std::string_view body, const JsonType& type, void* value,
                 std::vector<std::string>* warnings = nullptr);

template <class T>
std::string encodeJson(const T& value) {
  JsonWriter json;
  writeJson(json, JsonTypeOf<T>::type, &value, false);
  return json.text();
}
// Omits the defaults, so that a server of an earlier release sees no member that it does not know.
template <class T>
std::string encodeRequest(const T& value) {
  JsonWriter json;
  writeJson(json, JsonTypeOf<T>::type, &value, true);
  return json.text();
}

// Both ignore the case of members, as Docker's API does, and take null for a missing member. The
// first is for responses, which can come from another release.
template <class T>
T decodeJson(const rapidjson::Value& json) {
  T value{};
  readJson(json, JsonTypeOf<T>::type, &value);
  return value;
}
template <class T>
T decodeRequest(std::string_view body) {
  T value{};
  readRequest(body, JsonTypeOf<T>::type, &value);
  return value;
}

// The JSON of a T that was encoded elsewhere: on another node, or on another thread.
template <class T>
struct Encoded {
  std::string json;
};

}  // namespace base
