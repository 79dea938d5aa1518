// drover's own format: a plain Compose file, whose extension x-drover has the version and the
// questions. Compose substitutes the answers after it has parsed the file.

#include "base/api_error.h"
#include "base/yaml_tree.h"
#include "workloads/apps/templates/answers.h"
#include "workloads/apps/templates/format.h"
#include "workloads/apps/templates/versions.h"

namespace templates {
namespace {

std::vector<std::string> nativeComposeFiles(const docker::Files& files) {
  std::vector<std::string> found = docker::defaultComposeFiles(
      "", [&files](const std::string& path) { return files.contains(path); });
  if (found.empty()) throw base::ApiError(400, "compose.yaml is missing");
  return found;
}

Definition defineNative(const docker::Files& files) {
  const std::string file = nativeComposeFiles(files).front();
  const base::YamlNode top = base::parseYamlFile(files.at(file), file);
  const base::YamlNode& extension = top["x-drover"];
  for (const base::YamlNode& each : extension.items) {
    if (each.key != "version" && each.key != "upgrade_from" && each.key != "questions")
      throw base::ApiError(400, file + ": x-drover has the unknown key " + each.key +
                                    "; use version, upgrade_from and questions");
  }
  Definition definition{extension["version"].text, extension["upgrade_from"].text,
                        readQuestions(extension["questions"], true)};
  if (definition.version.empty()) throw base::ApiError(400, file + ": x-drover.version is missing");
  if (extension["upgrade_from"].kind != base::YamlNode::Kind::text)
    throw base::ApiError(400, file + ": x-drover.upgrade_from must be a single value");
  isInRange("0", definition.upgradeFrom);  // throws if the range is invalid
  return definition;
}

docker::ComposeProject renderNative(const docker::Files& files, const Answers& answers,
                                    std::string_view) {
  docker::ComposeProject project{files, nativeComposeFiles(files)};
  for (const Question& each : defineNative(files).questions) {
    const std::string& answer = project.variables[each.variable] = answers.at(each.variable);
    if (!each.profile.empty() && answer == "true") project.profiles.push_back(each.profile);
  }
  return project;
}

}  // namespace

const Format nativeFormat{"drover", defineNative, renderNative};

}  // namespace templates
