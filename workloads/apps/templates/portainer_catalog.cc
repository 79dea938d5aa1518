// Reads Portainer's templates.json, in versions 2 and 3.

#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/api_error.h"
#include "base/json.h"
#include "base/text_file.h"
#include "docker/project_search.h"
#include "labels/text.h"
#include "workloads/apps/templates/format.h"
#include "workloads/apps/templates/importing.h"
#include "workloads/apps/templates/portainer.h"

namespace templates::portainer {
namespace {

constexpr size_t maxEntryDepth = 8, maxCatalogBytes = size_t{64} << 20;

bool isDeeperThan(const rapidjson::Value& value, size_t levels) {
  if (levels == 0) return true;
  for (const rapidjson::Value& each : base::elements(value)) {
    if (isDeeperThan(each, levels - 1)) return true;
  }
  if (!value.IsObject()) return false;
  for (const auto& each : value.GetObject()) {
    if (isDeeperThan(each.value, levels - 1)) return true;
  }
  return false;
}

std::string repositoryOf(const rapidjson::Value& entry) {
  std::string_view url = base::text(base::child(entry, "repository"), "url");
  if (url.ends_with('/')) url.remove_suffix(1);
  if (url.ends_with(".git")) url.remove_suffix(4);
  return std::string(url);
}

// The catalog's own URL is unknown, and a fork keeps the URLs of its original. It is taken to be
// the repository for which the catalog has the most stack files.
std::string ownRepository(std::span<const rapidjson::Value> entries, const docker::Files& catalog) {
  std::map<std::string, size_t> counts;
  std::string own;
  size_t most = 0;
  for (const rapidjson::Value& entry : entries) {
    if (!catalog.contains(stackFileOf(entry))) continue;
    const std::string url = repositoryOf(entry);
    if (++counts[url] <= most) continue;
    most++;
    own = url;
  }
  return own;
}

docker::Files projectFiles(const std::string& stackFile, const docker::Files& catalog) {
  docker::ProjectSearch search({.composeFiles = {stackFile}}, [&](const std::string& path) {
    std::vector<docker::FileEntry> entries;
    for (auto file = catalog.lower_bound(path);
         file != catalog.end() && file->first.starts_with(path) &&
         entries.size() <= docker::maxProjectFiles;
         ++file) {
      if (docker::isWithin(file->first, path))
        entries.push_back({file->first, file->second.size()});
    }
    return entries;
  });
  docker::Files files;
  for (auto paths = search.next(files); !paths.empty(); paths = search.next(files)) {
    for (const std::string& each : paths) files[each] = catalog.at(each);
  }
  return files;
}

// Throws the reason if the template cannot be installed.
docker::Files filesOf(const rapidjson::Value& entry, const docker::Files& catalog,
                      const std::string& repository) {
  const uint64_t type = base::number(entry, "type");
  if (type != containerType && type != swarmType && type != composeType)
    importing::refuse("only the types 1 (container), 2 and 3 (stacks) are supported");
  if (base::text(entry, "platform") == "windows")
    importing::refuse("Windows containers are not supported");
  if (isDeeperThan(entry, maxEntryDepth))
    importing::refuse("the entry is nested more than 8 levels deep");
  docker::Files files;
  if (type != containerType) {
    const std::string path = stackFileOf(entry);
    if (!catalog.contains(path) || repositoryOf(entry) != repository)
      importing::refuse("the stack file " + labels::shown(path) + " of " +
                        labels::shown(repositoryOf(entry)) + " is not in this catalog");
    files = projectFiles(path, catalog);
  }
  files[entryFile] = base::JsonWriter().value(entry).text();
  return files;
}

// Titles repeat, mostly for the variants of one application.
std::string uniqueName(const rapidjson::Value& entry, std::map<std::string, size_t>& uses) {
  std::string name = importing::templateName(base::text(entry, "title"));
  if (name.empty()) name = "template";
  const uint64_t type = base::number(entry, "type");
  if (uses.contains(name) && type != containerType)
    name += type == swarmType ? "-swarm" : "-compose";
  const size_t count = ++uses[name];
  return count == 1 ? name : name + "." + std::to_string(count);
}

}  // namespace
}  // namespace templates::portainer

std::vector<templates::Template> templates::readPortainerCatalog(const docker::Files& catalog) {
  const auto file = catalog.find("templates.json");
  if (file == catalog.end()) return {};
  const rapidjson::Document top = base::parseJson(base::withoutByteOrderMark(file->second));
  const std::string_view version = base::text(top, "version");
  if (version != "2" && version != "3")
    return {{.name = "templates.json",
             .error = R"(templates.json is not a JSON object with the version "2" or "3")"}};

  const auto entries = base::elements(top, "templates");
  const std::string repository = portainer::ownRepository(entries, catalog);
  std::vector<Template> found;
  std::map<std::string, size_t> uses;
  size_t bytes = 0;  // each entry gets its own copy of the files that it refers to
  for (const rapidjson::Value& entry : entries) {
    Template each{.name = portainer::uniqueName(entry, uses),
                  .title = std::string(base::text(entry, "title")),
                  .description = std::string(base::text(entry, "description")),
                  .readme = std::string(base::text(entry, "note"))};
    if (const auto all = base::texts(entry, "categories"); !all.empty()) each.category = all[0];
    try {
      if (bytes > portainer::maxCatalogBytes)
        importing::refuse("the files of the catalog's templates exceed 64 MiB");
      each.versions.push_back({&portainerFormat, portainer::filesOf(entry, catalog, repository)});
      for (const auto& [path, content] : each.versions.back().files) bytes += content.size();
    } catch (const base::ApiError& error) {
      each.error = error.what();
    }
    found.push_back(std::move(each));
  }
  return found;
}
