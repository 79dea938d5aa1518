// Rancher 1.x's templates. Rendering only runs the Go template; contrib/rancher-compose converts
// the result when the project is loaded.

#include <string>

#include "base/yaml_tree.h"
#include "workloads/apps/templates/answers.h"
#include "workloads/apps/templates/format.h"
#include "workloads/apps/templates/go_template.h"
#include "workloads/apps/templates/importing.h"

namespace templates::rancher {
namespace {

constexpr const char* composeFile = "docker-compose.yml";
constexpr const char* templateFile = "docker-compose.yml.tpl";
constexpr const char* rancherFile = "rancher-compose.yml";

Definition define(const docker::Files& files) {
  if (files.contains(templateFile)) {
    checkGoTemplate(importing::requiredFile(files, templateFile), templateFile);
  } else {
    importing::requiredFile(files, composeFile);
  }
  const base::YamlNode top =
      base::parseYamlFile(importing::requiredFile(files, rancherFile), rancherFile);
  const base::YamlNode& catalog = top[top.has(".catalog") ? ".catalog" : "catalog"];
  if (catalog["version"].text.empty())
    importing::refuse(std::string(rancherFile) + " has no .catalog.version");
  return {.version = catalog["version"].text,
          .upgradeFrom = catalog["upgrade_from"].text,
          .questions = readQuestions(catalog["questions"], false)};
}

docker::ComposeProject render(const docker::Files& files, const Answers& answers,
                              std::string_view stack) {
  docker::ComposeProject project{
      .files = files, .composeFiles = {composeFile}, .variables = answers, .isRancher = true};
  if (project.files.erase(templateFile) > 0) {
    project.files[composeFile] = renderGoTemplate(importing::requiredFile(files, templateFile),
                                                  templateFile, answers, stack);
  }
  // This refuses deep nesting and alias bombs, on which the converter would run out of time.
  base::parseYamlFile(importing::requiredFile(project.files, composeFile), composeFile);
  return project;
}

}  // namespace
}  // namespace templates::rancher

const templates::Format templates::rancherFormat{"rancher", rancher::define, rancher::render};
