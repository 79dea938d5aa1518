// Dokploy's templates. A project has Dokploy's layout, which the Compose files rely on: they are
// in code/, and mount the template's files from ../files/.

#include <algorithm>
#include <cctype>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/json.h"
#include "base/text_file.h"
#include "base/yaml_tree.h"
#include "labels/text.h"
#include "workloads/apps/templates/dokploy_blueprint.h"
#include "workloads/apps/templates/dokploy_expansion.h"
#include "workloads/apps/templates/format.h"
#include "workloads/apps/templates/importing.h"

namespace templates::dokploy {
namespace {

constexpr const char* composeFile = "docker-compose.yml";
constexpr const char* blueprintFile = "template.toml";
constexpr const char* metaFile = "meta.json";
constexpr std::string_view sharedNetwork = "dokploy-network";

rapidjson::Document readMeta(const docker::Files& files) {
  const auto file = files.find(metaFile);
  return base::parseJson(file == files.end() ? "{}" : base::withoutByteOrderMark(file->second));
}

Expansion expandFiles(const docker::Files& files, const Answers& answers) {
  return expand(readBlueprint(importing::requiredFile(files, blueprintFile)), answers);
}

Definition define(const docker::Files& files) {
  importing::requiredFile(files, composeFile);
  const std::string version(base::text(readMeta(files), "version"));
  return {.version = version.empty() ? "latest" : version,
          .questions = expandFiles(files, {}).questions};
}

// Writes the routes as labels. Their values are variables, so that the file contains no answer.
void writeRoutes(base::JsonWriter& json, const std::vector<Domain>& domains,
                 const base::YamlNode& services, std::string_view stack,
                 docker::ComposeProject& project) {
  std::map<std::string, std::map<std::string, std::string>> labelsByService;
  size_t count = 0;
  for (const Domain& domain : domains) {
    const std::string number = std::to_string(++count);
    if (!services.has(domain.service)) {
      project.warnings.push_back("domain " + number + " of template.toml is not routed: " +
                                 "there is no service " + labels::shown(domain.service));
      continue;
    }
    const std::string route = importing::templateName(stack) + "-" + number;
    auto addLabel = [&](const std::string& option, const std::string& value) {
      if (value.empty() || value == "/") return;
      const std::string variable = std::string("DROVER_ROUTE_").append(number).append("_") + option;
      project.variables[variable] = value;
      labelsByService[domain.service][std::string("io.drover.lb.").append(route).append(".") +
                                      option] = "${" + variable + "}";
    };
    addLabel("host", domain.host);
    addLabel("port", domain.port);
    addLabel("path", domain.path);
  }
  json.object("services");
  for (const auto& [service, routes] : labelsByService)
    json.object(service).members("labels", routes).endObject();
  json.endObject();
}

// Dokploy's proxy needs its own network to reach a container. Our load balancer does not.
void writeNetworks(base::JsonWriter& json, const base::YamlNode& networks, std::string_view stack) {
  json.object("networks");
  for (const base::YamlNode& each : networks.items) {
    if (each.key != sharedNetwork && each["name"].text != sharedNetwork) continue;
    json.object(each.key).member("external", false);
    json.member("name", std::string(stack) + "_" + each.key).endObject();
  }
  json.endObject();
}

void addMounts(const std::vector<Mount>& mounts, docker::Files& files) {
  size_t count = 0;
  for (const Mount& mount : mounts) {
    count++;
    if (mount.path.ends_with('/')) continue;  // a directory
    const std::optional<std::string> path = docker::resolvePath("", "./" + mount.path);
    if (!path || path->empty())
      importing::refuse("template.toml: the filePath of mount " + std::to_string(count) +
                        " is not below the directory of the files");
    files["files/" + *path] = mount.content;
  }
}

docker::ComposeProject render(const docker::Files& files, const Answers& answers,
                              std::string_view stack) {
  const std::string_view compose = importing::requiredFile(files, composeFile);
  const base::YamlNode top = base::parseYamlFile(compose, composeFile);
  Expansion expansion = expandFiles(files, answers);
  docker::ComposeProject project{
      .files = {},
      .composeFiles = {"code/docker-compose.yml", "code/docker-compose.override.yml"},
      .variables = std::move(expansion.environment)};
  project.variables.emplace("APP_NAME", stack);

  base::JsonWriter json;
  json.object();
  writeRoutes(json, expansion.domains, top["services"], stack, project);
  writeNetworks(json, top["networks"], stack);
  project.files[project.composeFiles.front()] = compose;
  project.files[project.composeFiles.back()] = json.endObject().text();
  addMounts(expansion.mounts, project.files);
  return project;
}

Template readTemplate(const docker::Files& catalog, const std::string& directory) {
  auto find = [&](std::string_view name) {
    return catalog.find(directory + "/" + std::string(name));
  };
  Version version{.format = &dokployFormat};
  for (const char* name : {composeFile, blueprintFile, metaFile}) {
    if (const auto file = find(name); file != catalog.end()) version.files[name] = file->second;
  }
  const rapidjson::Document meta = readMeta(version.files);
  Template result{.name = directory.substr(directory.find('/') + 1),
                  .title = std::string(base::text(meta, "name")),
                  .description = std::string(base::text(meta, "description"))};
  if (const auto tags = base::texts(meta, "tags"); !tags.empty()) result.category = tags.front();
  if (const auto icon = find(base::text(meta, "logo")); icon != catalog.end())
    result.icon = icon->first;
  for (const char* name : {"README.md", "instructions.md"}) {
    if (const auto file = find(name); file != catalog.end()) result.readme += file->second + "\n";
  }
  if (!meta.IsObject()) result.error = "meta.json is not a JSON object";
  result.versions.push_back(std::move(version));

  const bool isValidName = std::ranges::all_of(result.name, [](char each) {
    return each == '.' || each == '-' || each == '_' ||
           std::isalnum(static_cast<unsigned char>(each));
  });
  if (!isValidName) {
    result.error = "the name of the directory may contain only letters, digits and \"_.-\"";
    result.name = importing::variableName(result.name);
  }
  return result;
}

}  // namespace
}  // namespace templates::dokploy

namespace templates {

const Format dokployFormat{"dokploy", dokploy::define, dokploy::render};

std::vector<Template> readDokployCatalog(const docker::Files& catalog) {
  std::vector<Template> found;
  std::set<std::string> directories, names;
  for (const auto& [path, content] : catalog) {
    const std::string directory = docker::directoryOf(path);
    if (docker::directoryOf(directory) != "blueprints" || !directories.insert(directory).second)
      continue;
    Template each = dokploy::readTemplate(catalog, directory);
    while (!names.insert(each.name).second) each.name += "_";
    found.push_back(std::move(each));
  }
  return found;
}

}  // namespace templates
