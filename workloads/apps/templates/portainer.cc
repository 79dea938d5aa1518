// Portainer's templates. The files of a version are its entry of templates.json and, for a stack,
// the files of its Compose project.

#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/json.h"
#include "labels/text.h"
#include "workloads/apps/templates/format.h"
#include "workloads/apps/templates/importing.h"
#include "workloads/apps/templates/portainer.h"

namespace templates::portainer {
namespace {

rapidjson::Document readEntry(const docker::Files& files) {
  return base::parseJson(importing::requiredFile(files, entryFile));
}

// Portainer passes a container's settings to Docker as they are, but Compose expands variables.
std::string literal(std::string_view text) {
  std::string escaped;
  for (const char each : text) escaped.append(each == '$' ? 2 : 1, each);
  return escaped;
}

std::string variableOf(const rapidjson::Value& env) {
  return importing::variableName(base::text(env, "name"));
}

Question questionOf(const rapidjson::Value& env) {
  Question question =
      importing::textQuestion(variableOf(env), std::string(base::text(env, "default")));
  question.label = base::text(env, "label");
  question.description = base::text(env, "description");
  for (const rapidjson::Value& option : base::elements(env, "select")) {
    question.type = Question::Type::enumeration;
    question.options.emplace_back(base::text(option, "value"));
    if (base::isTrue(option, "default")) question.defaultAnswer = question.options.back();
  }
  return question;
}

Definition define(const docker::Files& files) {
  const rapidjson::Document entry = readEntry(files);
  Definition definition{.version = "latest"};
  std::set<std::string> asked;
  for (const rapidjson::Value& env : base::elements(entry, "env")) {
    if (!base::isTrue(env, "preset") && asked.insert(variableOf(env)).second)
      definition.questions.push_back(questionOf(env));
  }
  return definition;
}

// Returns the names of the volumes. Each is named after its path, which is stable across versions.
std::set<std::string> writeMounts(base::JsonWriter& json, const rapidjson::Value& entry) {
  std::set<std::string> volumes;
  json.list("volumes");
  for (const rapidjson::Value& each : base::elements(entry, "volumes")) {
    const std::string_view target = base::text(each, "container"), bind = base::text(each, "bind");
    if (target.empty()) importing::refuse("a volume has no container path");
    std::string source = literal(bind);
    if (!bind.starts_with('/')) {
      source = importing::templateName(bind.empty() ? target : bind);
      while (source.empty() || (bind.empty() && volumes.contains(source))) source += "data";
      volumes.insert(source);
    }
    json.value(source + ":" + literal(target) + (base::isTrue(each, "readonly") ? ":ro" : ""));
  }
  json.endList();
  return volumes;
}

void writeSettings(base::JsonWriter& json, const rapidjson::Value& entry,
                   std::vector<std::string>& warnings) {
  const std::string image(base::text(entry, "image")), registry(base::text(entry, "registry"));
  if (image.empty()) importing::refuse("the template has no image");
  const bool isQualified = registry.empty() || image.starts_with(registry + "/");
  json.member("image", literal(isQualified ? image : registry + "/" + image));
  for (const auto& [from, to] :
       {std::pair{"command", "command"}, {"hostname", "hostname"}, {"restart_policy", "restart"}}) {
    if (!base::text(entry, from).empty()) json.member(to, literal(base::text(entry, from)));
  }
  if (base::isTrue(entry, "privileged")) json.member("privileged", true);
  if (base::isTrue(entry, "interactive")) json.member("stdin_open", true).member("tty", true);

  const std::string_view network = base::text(entry, "network");
  if (network == "host" || network == "none") {
    json.member("network_mode", network);
  } else if (!network.empty() && network != "bridge") {
    warnings.push_back("the service uses the stack's network instead of " + labels::shown(network));
  }
  json.list("ports");
  for (const std::string& each : base::texts(entry, "ports")) json.value(literal(each));
  json.endList();
}

std::string composeFileOf(const rapidjson::Value& entry, std::vector<std::string>& warnings) {
  std::map<std::string, std::string> environment, containerLabels;
  for (const rapidjson::Value& each : base::elements(entry, "env"))
    environment.emplace(base::text(each, "name"), "${" + variableOf(each) + "}");
  for (const rapidjson::Value& each : base::elements(entry, "labels"))
    containerLabels.emplace(base::text(each, "name"), literal(base::text(each, "value")));

  base::JsonWriter json;
  json.object().object("services").object("app");
  writeSettings(json, entry, warnings);
  json.members("environment", environment).members("labels", containerLabels);
  const std::set<std::string> volumes = writeMounts(json, entry);
  json.endObject().endObject().object("volumes");
  for (const std::string& each : volumes) json.object(each).endObject();
  return json.endObject().endObject().text();
}

docker::ComposeProject render(const docker::Files& files, const Answers& answers,
                              std::string_view) {
  const rapidjson::Document entry = readEntry(files);
  docker::ComposeProject project{.files = files, .composeFiles = {}, .variables = answers};
  project.files.erase(entryFile);
  for (const rapidjson::Value& each : base::elements(entry, "env")) {
    if (base::isTrue(each, "preset"))
      project.variables[variableOf(each)] = base::text(each, "default");
  }
  if (base::number(entry, "type") == containerType) {
    project.composeFiles = {"compose.yaml"};
    project.files["compose.yaml"] = composeFileOf(entry, project.warnings);
  } else {
    project.composeFiles = {stackFileOf(entry)};
    importing::requiredFile(project.files, project.composeFiles.front());
  }
  return project;
}

}  // namespace

std::string stackFileOf(const rapidjson::Value& entry) {
  const std::string_view path = base::text(base::child(entry, "repository"), "stackfile");
  return docker::resolvePath("", path).value_or("");
}

}  // namespace templates::portainer

const templates::Format templates::portainerFormat{"portainer", portainer::define,
                                                   portainer::render};
