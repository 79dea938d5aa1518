// Rancher's layout, which drover's own catalogs share: templates/NAME has config.yml, README.md, an
// icon, and a folder for each version.

#include <algorithm>
#include <map>
#include <utility>

#include "base/api_error.h"
#include "base/yaml_tree.h"
#include "workloads/apps/templates/catalog.h"
#include "workloads/apps/templates/versions.h"

namespace templates {
namespace {

struct VersionFolder {
  Version version;
  std::string readme;
  std::string sortKey;
};

// Groups files by the first segment of their path. Those that have no folder are in the group "".
std::map<std::string, docker::Files> groupByFolder(docker::Files files) {
  std::map<std::string, docker::Files> groups;
  for (auto& [path, content] : files) {
    const size_t slash = path.find('/');
    const std::string folder = slash == path.npos ? "" : path.substr(0, slash);
    if (!folder.starts_with('.'))
      groups[folder].emplace(path.substr(slash + 1), std::move(content));
  }
  return groups;
}

std::string takeReadme(docker::Files& files) {
  for (const char* name : {"README.md", "Readme.md", "readme.md"}) {
    if (auto file = files.extract(name)) return std::move(file.mapped());
  }
  return {};
}

VersionFolder readVersionFolder(const std::string& name, docker::Files files) {
  VersionFolder folder{{.format = &nativeFormat, .folder = name}, takeReadme(files), name};
  if (files.contains("rancher-compose.yml")) {
    folder.version.format = &rancherFormat;
    // Rancher read no other file, and some folders have large screenshots.
    std::erase_if(files, [](const auto& each) {
      return !each.first.starts_with("docker-compose.") &&
             !each.first.starts_with("rancher-compose.");
    });
  } else {
    try {
      checkVersionSize(files);
      folder.sortKey = nativeFormat.define(files).version;
    } catch (const base::ApiError& error) {
      folder.version.error = error.what();
    }
  }
  folder.version.files = std::move(files);
  return folder;
}

void readTemplateConfig(const docker::Files& files, Template& result) {
  const auto file = files.find("config.yml");
  if (file == files.end()) throw base::ApiError(400, "config.yml is missing");
  if (file->second.size() > base::yamlTreeSizeLimit)
    throw base::ApiError(400, "config.yml is larger than 64 KiB");
  const base::YamlNode config = base::parseYamlFile(file->second, file->first);
  result.title = config["name"].text;
  result.description = config["description"].text;
  result.category = config["category"].text;
}

Template readTemplateFolder(const std::string& name, docker::Files files) {
  Template result{name};
  std::map<std::string, docker::Files> groups = groupByFolder(std::move(files));
  docker::Files own = std::move(groups[""]);
  groups.erase("");
  result.readme = takeReadme(own);
  for (const auto& each : own) {
    if ((each.first.starts_with("icon.") || each.first.starts_with("catalogIcon")) &&
        !imageType(each.first).empty())
      result.icon = "templates/" + name + "/" + each.first;
  }
  try {
    readTemplateConfig(own, result);
  } catch (const base::ApiError& error) {
    result.error = error.what();
    return result;
  }

  std::vector<VersionFolder> folders;
  folders.reserve(groups.size());
  for (auto& [folder, content] : groups)
    folders.push_back(readVersionFolder(folder, std::move(content)));
  std::ranges::stable_sort(folders, [](const VersionFolder& a, const VersionFolder& b) {
    return isOlder(b.sortKey, a.sortKey);
  });
  if (!folders.empty() && !folders.front().readme.empty())
    result.readme = std::move(folders.front().readme);
  for (VersionFolder& each : folders) result.versions.push_back(std::move(each.version));
  return result;
}

}  // namespace

std::vector<Template> readTemplateFolders(const docker::Files& catalog) {
  constexpr std::string_view root = "templates/";
  docker::Files below;
  for (const auto& [path, content] : catalog) {
    if (path.starts_with(root)) below.emplace(path.substr(root.size()), content);
  }
  std::vector<Template> all;
  for (auto& [name, files] : groupByFolder(std::move(below))) {
    if (!name.empty()) all.push_back(readTemplateFolder(name, std::move(files)));
  }
  return all;
}

}  // namespace templates
