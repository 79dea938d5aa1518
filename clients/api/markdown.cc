// The API reference, made from the OpenAPI document.

#include <algorithm>
#include <cctype>

#include "base/text.h"
#include "clients/api/openapi.h"

namespace api {
namespace {

using Json = rapidjson::Value;

std::string code(std::string_view text) {
  return "`" + std::string(text) + "`";
}

std::string row(const std::vector<std::string>& cells) {
  return "| " + base::joined(cells, " | ") + " |\n";
}

std::string typeText(const Json& schema) {
  if (const std::string_view path = base::text(schema, "$ref"); !path.empty()) {
    const std::string name(path.substr(path.rfind('/') + 1));
    return "[" + name + "](#" + base::lowered(name) + ")";
  }
  if (const Json* items = base::member(schema, "items")) return "list of " + typeText(*items);
  if (const Json* values = base::member(schema, "additionalProperties"))
    return "map of " + typeText(*values);
  std::vector<std::string> choices = base::texts(schema, "enum");
  std::ranges::transform(choices, choices.begin(), code);
  const std::string type(base::text(schema, "type"));
  return (!choices.empty() ? base::joined(choices)
          : type.empty()   ? "any"
                           : type) +
         (base::isTrue(schema, "nullable") ? " or null" : "");
}

std::string bodyText(const Json& body) {
  const Json& content = base::child(body, "content");
  if (!content.IsObject()) return {};
  const auto& [name, media] = *content.GetObject().begin();
  const Json& schema = base::child(media, "schema");
  if (base::asText(name) == "application/json") return typeText(schema);
  return code(base::asText(name)) + (base::member(schema, "$ref") ? " of " + typeText(schema) : "");
}

std::string routeRow(std::string method, std::string_view path, const Json& operation) {
  for (char& each : method) each = static_cast<char>(std::toupper(each));
  std::vector<std::string> query;
  for (const Json& each : base::elements(operation, "parameters")) {
    if (base::text(each, "in") == "query") query.push_back(code(base::text(each, "name")));
  }
  const auto& [status, response] = *operation["responses"].GetObject().begin();
  return row(
      {code(method.append(" ").append(path)), std::string(base::text(operation, "description")),
       base::joined(query), bodyText(base::child(operation, "requestBody")),
       std::string(base::trimmed(std::string(base::asText(status)) + " " + bodyText(response)))});
}

std::string typeTable(const Json& schema) {
  if (schema["properties"].ObjectEmpty()) return "An object without members.\n";
  const std::vector<std::string> required = base::texts(schema, "required");
  std::string text = "| Member | Type | Description |\n|---|---|---|\n";
  for (const auto& [name, member] : schema["properties"].GetObject()) {
    const bool isRequired = std::ranges::contains(required, base::asText(name));
    text += row({code(base::asText(name)) + (isRequired ? "" : "?"), typeText(member),
                 std::string(base::text(member, "description"))});
  }
  return text;
}

}  // namespace

std::string markdownReference(std::string_view document) {
  const rapidjson::Document json = base::parseJson(document);
  std::string text =
      "## Routes\n\n| Route | Description | Query | Body | Response |\n|---|---|---|---|---|\n";
  for (const auto& [path, methods] : json["paths"].GetObject()) {
    for (const auto& [method, operation] : methods.GetObject())
      text += routeRow(std::string(base::asText(method)), base::asText(path), operation);
  }
  text += "\n## Types\n";
  for (const auto& [name, schema] : json["components"]["schemas"].GetObject())
    text.append("\n### ").append(base::asText(name)).append("\n\n").append(typeTable(schema));
  return text;
}

}  // namespace api
