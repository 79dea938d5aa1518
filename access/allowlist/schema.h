#pragma once

// Describes which fields a request body may have, and checks a body against that description.
// Internal to this folder. Pure.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "access/allowlist/inspections.h"
#include "base/json.h"
#include "cluster/catalog/rules.h"
#include "cluster/catalog/verdict.h"

namespace allowlist {

class Check;
struct Field;

// Judges a value that has the right type. It is not called for a field that is null.
using Rule = void (*)(Check& check, const rapidjson::Value& value);

struct Shape {
  struct Parts;
  std::shared_ptr<const Parts> parts;  // shared, because a base::GoType points to its elements
  Rule rule = nullptr;
};

struct Field {
  std::string_view name;
  Shape shape;
};

namespace shape {

Shape text(Rule rule = nullptr);
Shape number(Rule rule = nullptr);
Shape truth();
Shape texts(Rule ofEach = nullptr);
Shape command();  // a string or a list of strings
Shape listOf(Shape element, Rule rule = nullptr);
Shape mapOf(Shape element, Rule rule = nullptr);
// A field that is not listed is dropped if it is empty, and is otherwise refused.
Shape object(std::vector<Field> fields, Rule rule = nullptr);
// Takes any value, and is left out of the checked body.
Shape dropped(Rule rule = nullptr);

}  // namespace shape

std::vector<Field> joined(std::vector<Field> first, const std::vector<Field>& second);

// The state of one check: the position in the body, and what has been found so far.
class Check {
 public:
  // Extends the path of the current field for its lifetime.
  class Within {
   public:
    Within(Check& check, std::string_view field);
    Within(Check& check, size_t index);
    Within(const Within&) = delete;
    Within& operator=(const Within&) = delete;
    ~Within() { check_.path_.resize(size_); }

   private:
    Check& check_;
    size_t size_;
  };

  // `engine` is set for an object that exists. Both must outlive the check.
  explicit Check(const Rules& rules, const EngineDefaults* engine = nullptr)
      : rules_(rules), engine_(engine) {}

  // Reads the JSON as Go does, checks it, and returns it re-encoded. Rules call it for requests
  // that are nested in a label.
  std::string read(std::string_view json, const Shape& shape);
  Verdict finish(std::string body = {});

  const Rules& rules() const { return rules_; }
  const EngineDefaults* engine() const { return engine_; }
  // Whether the value is from an inspection, which includes what droverd and the engine added.
  bool isStored() const { return engine_ && depth_ <= 1; }

  // `action` completes "members of dev may not".
  void refuse(std::string_view action);
  // Refuses unless the environment has this exception, such as "cap=NET_ADMIN".
  void need(std::string_view exception, std::string_view action);
  void invalid(std::string_view why);
  void refer(Reference::Kind kind, std::string_view name);
  std::vector<Reference>& references() { return verdict_.references; }

 private:
  void walk(const rapidjson::Value& value, const Shape& shape, base::JsonWriter& out);
  void walkFields(const rapidjson::Value& object, const Shape& shape, base::JsonWriter& out);

  const Rules& rules_;
  const EngineDefaults* engine_;
  Verdict verdict_;
  std::string path_;
  int depth_ = 0;  // of nested requests
};

// Whether `word` is one of the space-separated `words`.
bool isAmong(std::string_view word, std::string_view words);
// The text for a message: shortened, and without control characters.
std::string printable(std::string_view text);

}  // namespace allowlist
