// The main file of a Rancher, Dokploy or Portainer template: it is refused, or renders to a project
// whose files stay within its directory.

#include <string>

#include "base/api_error.h"
#include "test/fuzz/feed.h"
#include "workloads/apps/templates/format.h"

namespace {

void renderImported(const templates::Format& format, const docker::Files& files) {
  try {
    templates::Answers answers;
    for (const templates::Question& each : format.define(files).questions)
      fuzz::require(answers.emplace(each.variable, "../a").second);
    const docker::ComposeProject project = format.render(files, answers, "shop");
    for (const auto& [path, content] : project.files)
      fuzz::require(docker::resolvePath("", path) == path);
    for (const std::string& each : project.composeFiles)
      fuzz::require(project.files.contains(each));
  } catch (const base::ApiError& error) {
    fuzz::require(error.status() == 400);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  const std::string compose = "services: {web: {image: a}}";
  renderImported(templates::rancherFormat,
                 {{"rancher-compose.yml", text}, {"docker-compose.yml", compose}});
  renderImported(templates::dokployFormat,
                 {{"template.toml", text}, {"docker-compose.yml", compose}});
  for (const templates::Template& each :
       templates::readPortainerCatalog({{"templates.json", text}, {"a/stack.yml", compose}})) {
    for (const templates::Version& version : each.versions)
      renderImported(*version.format, version.files);
  }
  return 0;
}
