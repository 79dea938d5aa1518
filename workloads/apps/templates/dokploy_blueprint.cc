#include "workloads/apps/templates/dokploy_blueprint.h"

#include "base/text.h"
#include "workloads/apps/templates/importing.h"

#include <re2/re2.h>
#include <toml++/toml.h>

#include <map>
#include <sstream>
#include <utility>

namespace templates::dokploy {
namespace {

using TomlView = toml::node_view<const toml::node>;

toml::table parseToml(std::string_view text) {
  // toml++ limits the depth of values but not of dotted keys, which could overflow the stack.
  static const RE2 deepKey(R"((?:\.[ \t]*(?:[\w-]+|"(?:[^"\\\n]|\\.)*"|'[^'\n]*')[ \t]*){16})",
                           RE2::Latin1);
  if (RE2::PartialMatch(re2::StringPiece(text.data(), text.size()), deepKey))
    importing::refuse("template.toml has a key with more than 16 levels");
  try {
    return toml::parse(text);
  } catch (const toml::parse_error& error) {
    importing::refuse("template.toml, line " + std::to_string(error.source().begin.line) + ": " +
                      std::string(error.description()));
  }
}

// Returns an empty text for a missing value, a table or an array.
std::string scalar(TomlView value) {
  if (value.is_string()) return value.as_string()->get();
  if (value.is_boolean()) return value.as_boolean()->get() ? "true" : "false";
  if (value.is_integer()) return std::to_string(value.as_integer()->get());
  if (!value.is_floating_point()) return "";
  std::ostringstream text;
  text.precision(15);
  text << value.as_floating_point()->get();
  return text.str();
}

std::vector<TomlView> elementsOf(TomlView array) {
  std::vector<TomlView> elements;
  if (!array.is_array()) return elements;
  for (const toml::node& each : *array.as_array()) elements.emplace_back(each);
  return elements;
}

std::vector<Assignment> assignmentsOf(TomlView table) {
  std::vector<Assignment> assignments;
  if (!table.is_table()) return assignments;
  std::multimap<toml::source_position, Assignment> ordered;
  for (const auto& [key, value] : *table.as_table()) {
    if (value.is_value())
      ordered.emplace(key.source().begin, Assignment{std::string(key), scalar(TomlView(value))});
  }
  for (auto& [position, each] : ordered) assignments.push_back(std::move(each));
  return assignments;
}

// Dokploy writes the environment to a .env file, where quotes and comments are syntax.
std::string dotEnvValue(std::string_view text) {
  text = base::trimmed(text);
  if (text.starts_with('"') || text.starts_with('\'')) {
    const size_t end = text.rfind(text.front());
    if (end > 0) return std::string(text.substr(1, end - 1));
  }
  return std::string(base::trimmed(text.substr(0, text.find(" #"))));
}

// `env` is a table, or an array of tables and NAME=VALUE lines.
std::vector<Assignment> environmentOf(TomlView env) {
  std::vector<Assignment> environment = assignmentsOf(env);
  for (const TomlView element : elementsOf(env)) {
    for (Assignment& each : assignmentsOf(element)) environment.push_back(std::move(each));
    const std::string line(base::trimmed(scalar(element)));
    const size_t equals = line.find('=');
    if (equals == line.npos || line.starts_with('#')) continue;
    environment.push_back(
        {std::string(base::trimmed(line.substr(0, equals))), line.substr(equals + 1)});
  }
  for (Assignment& each : environment) each.value = dotEnvValue(each.value);
  return environment;
}

}  // namespace

Blueprint readBlueprint(std::string_view text) {
  const toml::table top = parseToml(text);
  const TomlView config = top["config"];
  Blueprint blueprint{assignmentsOf(top["variables"]), environmentOf(config["env"]), {}, {}};
  // Like Dokploy, skip the entries that lack their main key. Many templates have empty ones.
  for (const TomlView each : elementsOf(config["domains"])) {
    if (!each["serviceName"]) continue;
    blueprint.domains.push_back({scalar(each["serviceName"]), scalar(each["port"]),
                                 scalar(each["host"]), scalar(each["path"])});
  }
  for (const TomlView each : elementsOf(config["mounts"])) {
    Mount mount{scalar(each["filePath"]), scalar(each["content"])};
    if (!mount.path.empty()) blueprint.mounts.push_back(std::move(mount));
  }
  return blueprint;
}

}  // namespace templates::dokploy
