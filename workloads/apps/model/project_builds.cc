#include "workloads/apps/model/project_builds.h"

#include <algorithm>
#include <set>

#include "docker/built_image.h"
#include "docker/image_reference.h"
#include "docker/project_search.h"
#include "labels/text.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/request.h"

namespace apps {
namespace {

void addSecretKeys(const Json& references, std::set<std::string>& keys) {
  for (const Json& each : base::elements(references)) keys.emplace(base::text(each, "source"));
}

// A build secret must not become a secret of the stack.
void dropBuildSecrets(const JsonEdit& given, JsonEdit& model) {
  std::set<std::string> ofBuilds, ofTasks;
  for (const auto& each : membersOf(given["services"])) {
    addSecretKeys(at(*each.second, "build.secrets"), ofBuilds);
    addSecretKeys(at(*each.second, "secrets"), ofTasks);
  }
  std::erase_if(ofBuilds, [&ofTasks](const std::string& each) { return ofTasks.contains(each); });
  model.erase("secrets");
  for (const auto& [key, secret] : membersOf(given["secrets"])) {
    if (!ofBuilds.contains(key)) model.setMember("secrets", key, *secret);
  }
}

}  // namespace

std::string ServiceBuild::nameInCompose(const std::string& stack) const {
  return docker::listedImageName(image.empty() ? stack + "-" + service : image);
}

ProjectBuilds takeBuilds(const std::string& stack, const std::string& json, bool buildsAll) {
  const JsonEdit given(json);
  const std::map<std::string, const Json*> services = membersOf(given["services"]);
  ProjectBuilds builds;
  std::map<std::string, size_t> byImage;  // the index of the build
  for (const auto& [key, service] : services) {
    const std::string image(base::text(*service, "image"));
    if (!at(*service, "build").IsObject() ||
        !(image.empty() || buildsAll || base::text(*service, "pull_policy") == "build"))
      continue;
    JsonEdit definition(replaced(jsonText(at(*service, "build")), "$$", "$"));
    if (const std::string platform(base::text(*service, "platform")); !platform.empty())
      definition.setTexts("platforms", {platform});
    const ServiceBuild& build =
        builds.services.emplace_back(ServiceBuild{key, definition.text(), image, {key}});
    byImage.emplace(build.nameInCompose(stack), builds.services.size() - 1);
  }
  if (builds.services.empty() && given["secrets"].IsNull()) return {{}, json};

  // A worker often names the image that another service builds.
  for (const auto& [key, service] : services) {
    const auto shared = byImage.find(docker::listedImageName(base::text(*service, "image")));
    if (shared != byImage.end() &&
        !std::ranges::contains(builds.services, key, &ServiceBuild::service))
      builds.services[shared->second].users.push_back(key);
  }
  JsonEdit model(json);
  for (const ServiceBuild& build : builds.services) {
    for (const std::string& key : build.users) {
      JsonEdit service(jsonText(*services.at(key)));
      service.erase("build").erase("pull_policy");
      service.setText("image", docker::builtImageName(stack, build.service, "unbuilt"));
      model.setMember("services", key, service.json());
    }
  }
  dropBuildSecrets(given, model);
  builds.json = model.text();
  return builds;
}

void forgetBuildSecrets(const std::string& stack, const std::string& json, Source& source) {
  docker::ProjectOptions options = optionsOf(stack, source);
  const docker::ProjectSearch all = docker::searchFiles(source.files, options);
  options.skippedSecrets = all.buildSecrets();
  const JsonEdit model(json);
  for (const auto& each : membersOf(model["secrets"])) options.skippedSecrets.erase(each.first);
  if (options.skippedSecrets.empty()) return;
  const docker::ProjectSearch others = docker::searchFiles(source.files, std::move(options));
  for (const std::string& path : all.paths()) {
    const auto covers = [&path](const std::string& each) { return docker::isWithin(path, each); };
    if (source.files.contains(path) && std::ranges::none_of(others.paths(), covers))
      source.files[path].clear();
  }
  for (const std::string& name : all.variables()) {
    if (!others.variables().contains(name)) source.environment.erase(name);
  }
}

void useBuiltImage(const std::string& stack, const ServiceBuild& build, const BuiltImage& image,
                   StackSpecs& specs) {
  const std::vector<labels::Part> parts = labels::parts(image.platform, '/');
  for (const std::string& key : build.users) {
    std::string& text = specs.services.at((stack + "_").append(key));
    JsonEdit spec(text);
    spec.setText("TaskTemplate.ContainerSpec.Image", image.name);
    spec.setMember("Labels", stackImageLabel, textValue(image.name));
    // Nodes report the variants of "arm" under other names.
    if (parts.size() > 1 && parts[1].text != "arm" &&
        spec["TaskTemplate.Placement.Platforms"].IsNull())
      spec.append("TaskTemplate.Placement.Platforms",
                  JsonEdit().setText("Architecture", parts[1].text).setText("OS", parts[0].text));
    text = spec.text();
  }
}

}  // namespace apps
