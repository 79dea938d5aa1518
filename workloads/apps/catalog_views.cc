#include "workloads/apps/catalog_views.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "base/api_error.h"
#include "base/base64.h"
#include "base/json.h"
#include "base/rfc3339.h"
#include "workloads/apps/templates/catalog.h"

namespace apps {
namespace {

void writeCatalogMembers(base::JsonWriter& json, const CatalogObject& source) {
  json.member("Name", source.name).member("Builtin", source.isBuiltin());
  writeGitRemote(json, source.remote);
  json.member("Commit", source.commit).member("Error", source.error);
  json.member("RefreshedAt",
              source.isBuiltin() ? "" : base::rfc3339(std::chrono::seconds(source.refreshedAt)));
}

void writeTemplateMembers(base::JsonWriter& json, const std::string& catalog,
                          const CatalogPack::Summary& summary) {
  json.member("Catalog", catalog).member("Name", summary.name).member("Title", summary.title);
  json.member("Description", summary.description).member("Category", summary.category);
  json.member("Version", summary.version).member("Format", summary.format);
  json.member("HasIcon", summary.icon.size > 0).member("Error", summary.error);
}

std::string foldedForSearch(std::string text) {
  for (char& each : text) each = static_cast<char>(std::tolower(static_cast<unsigned char>(each)));
  return text;
}

bool matchesTemplateSearch(const CatalogPack::Summary& summary, std::string_view words) {
  if (words.empty()) return true;
  const std::string text = foldedForSearch(summary.name + " " + summary.title + " " +
                                           summary.category + " " + summary.description);
  while (!words.empty()) {
    const std::string_view word = words.substr(0, words.find(' '));
    if (text.find(word) == text.npos) return false;
    words.remove_prefix(std::min(word.size() + 1, words.size()));
  }
  return true;
}

docker::Files readFilesToLint(std::string_view body) {
  const rapidjson::Document json = base::parseJson(body);
  if (!base::child(json, "Files").IsObject())
    throw base::ApiError(400, "the body must be a JSON object with Files");
  docker::Files sent = base::textMap(json, "Files"), files;
  for (const auto& [path, text] : base::textMap(json, "BinaryFiles")) {
    std::optional<std::string> content = base::fromBase64(text);
    if (!content) throw base::ApiError(400, "the values of BinaryFiles must be base64");
    sent[path] = std::move(*content);
  }
  std::vector<docker::FileEntry> entries;
  for (const auto& [path, content] : sent) {
    if (path.empty() || docker::resolvePath("", path) != path)
      throw base::ApiError(400, R"(each path must be relative, without "." and "..")");
    entries.push_back({path, content.size()});
  }
  for (const std::string& path : templates::selectCatalogFiles(entries))
    files.insert(sent.extract(path));
  return files;
}

}  // namespace

const CatalogPack::Summary& NamedPack::summary(const std::string& name) const {
  if (const CatalogPack::Summary* found = pack->find(name)) return *found;
  throw base::ApiError(404, "no such template: " + catalog + "/" + name +
                                R"(; list templates with "docker drover catalog search")");
}

const CatalogPack::Version& NamedPack::version(const std::string& name,
                                               const CatalogPack::Details& details,
                                               const std::string& version) const {
  std::string known;
  for (const CatalogPack::Version& each : details.versions) {
    if (version.empty() || each.name == version) return each;
    known.append(known.empty() ? "; it has " : ", ").append(each.name);
  }
  throw base::ApiError(404,
                       "template " + catalog + "/" + name + " has no version " + version + known);
}

std::string catalogListJson(const std::vector<CatalogObject>& catalogs) {
  base::JsonWriter json;
  json.list();
  for (const CatalogObject& each : catalogs) {
    writeCatalogMembers(json.object(), each);
    json.endObject();
  }
  return json.endList().text();
}

std::string catalogJson(const CatalogObject& source, const CatalogPack& pack) {
  size_t broken = 0;
  for (const CatalogPack::Summary& each : pack.templates()) broken += !each.error.empty();
  base::JsonWriter json;
  writeCatalogMembers(json.object(), source);
  json.member("Templates", pack.templates().size()).member("Broken", broken);
  return json.endObject().text();
}

std::string templateListJson(const std::vector<NamedPack>& packs, std::string_view search,
                             const std::vector<std::string>& warnings) {
  const std::string words = foldedForSearch(std::string(search));
  base::JsonWriter json;
  json.object().list("Templates");
  for (const NamedPack& source : packs) {
    for (const CatalogPack::Summary& each : source.pack->templates()) {
      if (!matchesTemplateSearch(each, words)) continue;
      writeTemplateMembers(json.object(), source.catalog, each);
      json.endObject();
    }
  }
  return json.endList().members("Warnings", warnings).endObject().text();
}

std::string templateJson(const NamedPack& source, const std::string& name,
                         const std::string& version) {
  CatalogPack::Summary summary = source.summary(name);
  const CatalogPack::Details details = source.pack->details(summary);
  std::string upgradeFrom, questions = "[]";
  if (!details.versions.empty()) {
    const CatalogPack::Version& chosen = source.version(name, details, version);
    summary.version = chosen.name;
    summary.format = chosen.format;
    summary.error = chosen.error;
    upgradeFrom = chosen.upgradeFrom;
    questions = chosen.questions;
  }
  base::JsonWriter json;
  writeTemplateMembers(json.object(), source.catalog, summary);
  json.member("Readme", details.readme).list("Versions");
  for (const CatalogPack::Version& each : details.versions) json.value(each.name);
  json.endList().member("UpgradeFrom", upgradeFrom).raw("Questions", questions);
  return json.endObject().text();
}

std::string templateIconJson(const NamedPack& source, const std::string& name) {
  base::JsonWriter json;
  return json.object().member("Icon", source.pack->icon(source.summary(name))).endObject().text();
}

std::string catalogLintJson(std::string_view body) {
  base::JsonWriter json;
  json.object().list("Templates");
  for (const templates::LintResult& each : templates::lintCatalog(readFilesToLint(body))) {
    json.object().member("Name", each.name).member("Version", each.version);
    json.member("Error", each.error).endObject();
  }
  return json.endList().endObject().text();
}

}  // namespace apps
