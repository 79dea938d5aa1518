#include "clients/api/openapi.h"

#include <cxxabi.h>
#include <rapidjson/prettywriter.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <map>
#include <span>
#include <stdexcept>

#include "base/text.h"
#include "clients/api/common.h"

namespace api {
namespace {

using Kind = base::JsonType::Kind;

// Returns the struct's name without its namespace.
std::string nameOf(const base::JsonType& type) {
  const std::unique_ptr<char, decltype(&std::free)> demangled(
      abi::__cxa_demangle(type.info->name(), nullptr, nullptr, nullptr), std::free);
  const std::string_view name = demangled.get();
  return std::string(name.substr(name.rfind(':') + 1));
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    parts.push_back(text.substr(0, text.find(separator)));
    text.remove_prefix(std::min(text.size(), parts.back().size() + 1));
  }
  return parts;
}

// OpenAPI has no notation for a parameter that may contain slashes.
std::string pathOf(std::string_view pattern) {
  std::string path(pattern);
  if (const size_t dots = path.find("...}"); dots != path.npos) path.erase(dots, 3);
  return path;
}

// "POST /drover/pools/{name}/scale" becomes postPoolsByNameScale.
std::string operationIdOf(const Operation& operation) {
  std::string id = base::lowered(operation.method);
  std::string_view path = operation.pattern;
  if (path.starts_with("/drover/")) path.remove_prefix(std::string_view("/drover").size());
  bool startsWord = false;
  for (const char each : path) {
    const bool isLetter = std::isalnum(static_cast<unsigned char>(each)) != 0;
    if (each == '{') id += "By";
    if (isLetter) id += startsWord ? static_cast<char>(std::toupper(each)) : each;
    startsWord = !isLetter;
  }
  return path.ends_with('/') ? id + "Index" : id;
}

bool hasRequiredMember(const base::JsonType& type) {
  if (type.kind != Kind::object) return false;
  const std::shared_ptr<void> value = type.make();
  return std::ranges::any_of(Fields::of(type, value.get()), &Fields::Field::isRequired);
}

class DocumentWriter {
 public:
  std::string write(const std::vector<Operation>& operations) {
    json_.object().member("openapi", "3.0.3").object("info").member("title", "drover");
    json_.member("version", DROVER_VERSION);
    json_.member("description", "The routes that droverd adds to the Docker Engine API.");
    json_.endObject().object("paths");
    for (auto each = operations.begin(); each != operations.end();) {
      const std::string path = pathOf(each->pattern);
      json_.object(path);
      while (each != operations.end() && pathOf(each->pattern) == path) {
        const auto end = std::find_if(each, operations.end(), [&each](const Operation& other) {
          return other.method != each->method || other.pattern != each->pattern;
        });
        writeOperation({each, end});
        each = end;
      }
      json_.endObject();
    }
    json_.endObject().object("components").object("schemas");
    for (const auto& [name, use] : structs_) writeStruct(name, *use.type, use.isRequest);
    return json_.endObject().endObject().endObject().text();
  }

 private:
  // Further descriptions of one route add the responses with other statuses.
  void writeOperation(std::span<const Operation> descriptions) {
    const Operation& operation = descriptions.front();
    json_.object(base::lowered(operation.method)).member("operationId", operationIdOf(operation));
    json_.member("description", operation.help);
    json_.member("x-action", operation.action);
    writeParameters(operation);
    if (operation.request || !operation.requestMedia.empty()) {
      writeContent(json_.object("requestBody"), operation.request, operation.requestMedia, true);
      if (operation.request && hasRequiredMember(*operation.request))
        json_.member("required", true);
      json_.endObject();
    }
    json_.object("responses");
    for (const Operation& each : descriptions) {
      json_.object(std::to_string(each.status));
      json_.member("description", &each == &operation ? "Success." : each.help);
      if (each.response || !each.responseMedia.empty())
        writeContent(json_, each.response, each.responseMedia, false);
      json_.endObject();
    }
    json_.object("default").member("description", "An error.");
    writeContent(json_, &base::JsonTypeOf<Error>::type, {}, false);
    json_.endObject().endObject().endObject();
  }

  void writeParameters(const Operation& operation) {
    json_.list("parameters");
    const std::string path = pathOf(operation.pattern);
    for (const std::string_view each : split(path, '/')) {
      if (!each.starts_with('{')) continue;
      json_.object().member("name", each.substr(1, each.size() - 2)).member("in", "path");
      json_.member("required", true).object("schema").member("type", "string");
      json_.endObject().endObject();
    }
    for (std::string_view each : split(operation.query, '&')) {
      const bool isRequired = each.ends_with('!');
      if (isRequired) each.remove_suffix(1);
      const std::vector<std::string_view> words = split(each, ':');
      const std::string_view type = words.size() > 1 ? words[1] : "string";
      json_.object().member("name", words[0]).member("in", "query");
      if (isRequired) json_.member("required", true);
      json_.object("schema").member("type", type);
      if (type == "array") json_.object("items").member("type", "string").endObject();
      json_.endObject().endObject();
    }
    json_.endList();
  }

  void writeContent(base::JsonWriter& json, const base::JsonType* type, std::string_view media,
                    bool isRequest) {
    json.object("content").object(media.empty() ? "application/json" : media).object("schema");
    if (type) {
      collect(*type, isRequest);
      writeSchema(*type, {});
    } else {
      json.member("type", "string");
      if (!media.starts_with("text/")) json.member("format", "binary");
    }
    json.endObject().endObject().endObject();
  }

  void collect(const base::JsonType& type, bool isRequest) {
    if (type.element) collect(*type.element, isRequest);
    if (type.kind != Kind::object) return;
    const auto [use, isNew] = structs_.try_emplace(nameOf(type), Use{&type, isRequest});
    if (use->second.isRequest != isRequest)
      throw std::logic_error(use->first + " is part of both a request and a response");
    if (!isNew) return;
    const std::shared_ptr<void> value = type.make();
    for (const Fields::Field& each : Fields::of(type, value.get())) collect(*each.type, isRequest);
  }

  // Writes the members of a schema into an open object.
  void writeSchema(const base::JsonType& type, const Texts& choices) {
    constexpr const char* scalars[] = {"string", "boolean", "integer", "integer", "number"};
    if (type.kind == Kind::object) {
      json_.member("$ref", "#/components/schemas/" + nameOf(type));
    } else if (type.kind == Kind::optional) {
      writeSchema(*type.element, choices);
      json_.member("nullable", true);
    } else if (type.element) {
      const bool isList = type.kind == Kind::list;
      json_.member("type", isList ? "array" : "object");
      json_.object(isList ? "items" : "additionalProperties");
      writeSchema(*type.element, choices);
      json_.endObject();
    } else if (type.kind != Kind::raw) {
      json_.member("type", scalars[static_cast<size_t>(type.kind)]);
      if (type.kind == Kind::integer || type.kind == Kind::count) json_.member("format", "int64");
      if (type.kind == Kind::count) json_.member("minimum", 0);
      if (!choices.empty()) json_.members("enum", choices);
    }
  }

  void writeStruct(const std::string& name, const base::JsonType& type, bool isRequest) {
    const std::shared_ptr<void> value = type.make();
    Texts required;
    json_.object(name).member("type", "object").object("properties");
    for (const Fields::Field& each : Fields::of(type, value.get())) {
      const bool isOptional = each.type->kind == Kind::optional;
      if (isRequest ? each.isRequired : !isOptional && each.type->kind != Kind::raw)
        required.emplace_back(each.name);
      json_.object(each.name);
      writeSchema(isOptional ? *each.type->element : *each.type, base::choicesOf(each));
      if (!each.help.empty()) json_.member("description", each.help);
      json_.endObject();
    }
    json_.endObject();
    if (!required.empty()) json_.members("required", required);
    json_.endObject();
  }

  struct Use {
    const base::JsonType* type;
    bool isRequest;
  };
  base::JsonWriter json_;
  std::map<std::string, Use> structs_;  // by name
};

}  // namespace

std::string openApiDocument(std::vector<Operation> operations) {
  std::ranges::stable_sort(operations, {}, [](const auto& each) {
    return std::pair(pathOf(each.pattern), each.method);
  });
  rapidjson::StringBuffer text;
  rapidjson::PrettyWriter writer(text);
  writer.SetIndent(' ', 1);
  base::parseJson(DocumentWriter().write(operations)).Accept(writer);
  return std::string(text.GetString(), text.GetSize()) + "\n";
}

}  // namespace api
