#include "workloads/apps/catalog_views.h"

#include <algorithm>
#include <utility>

#include "base/api_error.h"
#include "base/base64.h"
#include "base/json.h"
#include "base/rfc3339.h"
#include "base/text.h"
#include "workloads/apps/templates/catalog.h"

namespace apps {
namespace {

api::TemplateSummary shownSummary(const std::string& catalog, const CatalogPack::Summary& summary) {
  return {.catalog = catalog,
          .name = summary.name,
          .title = summary.title,
          .description = summary.description,
          .category = summary.category,
          .version = summary.version,
          .format = summary.format,
          .hasIcon = summary.icon.size > 0,
          .error = summary.error};
}

bool matchesTemplateSearch(const CatalogPack::Summary& summary, std::string_view words) {
  if (words.empty()) return true;
  const std::string text = base::lowered(summary.name + " " + summary.title + " " +
                                         summary.category + " " + summary.description);
  while (!words.empty()) {
    const std::string_view word = words.substr(0, words.find(' '));
    if (!text.contains(word)) return false;
    words.remove_prefix(std::min(word.size() + 1, words.size()));
  }
  return true;
}

docker::Files readFilesToLint(const api::CatalogFiles& given) {
  docker::Files sent = given.files.value_or(docker::Files()), files;
  for (const auto& [path, text] : given.binaryFiles) {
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

api::Catalog shownCatalog(const CatalogObject& source, const CatalogPack* pack) {
  api::Catalog shown;
  static_cast<api::GitRemote&>(shown) = shownRemote(source.remote, source.commit, source.error);
  shown.name = source.name;
  shown.isBuiltIn = source.isBuiltin();
  if (!source.isBuiltin())
    shown.refreshedAt = base::rfc3339(std::chrono::seconds(source.refreshedAt));
  if (!pack) return shown;
  shown.templates = pack->templates().size();
  shown.broken = std::ranges::count_if(pack->templates(),
                                       [](const auto& each) { return !each.error.empty(); });
  return shown;
}

api::TemplateList findTemplates(const std::vector<NamedPack>& packs, std::string_view search,
                                const std::vector<std::string>& warnings) {
  const std::string words = base::lowered(search);
  api::TemplateList list{{}, warnings};
  for (const NamedPack& source : packs) {
    for (const CatalogPack::Summary& each : source.pack->templates()) {
      if (matchesTemplateSearch(each, words))
        list.templates.push_back(shownSummary(source.catalog, each));
    }
  }
  return list;
}

api::Template shownTemplate(const NamedPack& source, const std::string& name,
                            const std::string& version) {
  const CatalogPack::Summary& summary = source.summary(name);
  const CatalogPack::Details details = source.pack->details(summary);
  api::Template shown{shownSummary(source.catalog, summary), details.readme, "", {}, {}};
  for (const CatalogPack::Version& each : details.versions) shown.versions.push_back(each.name);
  if (details.versions.empty()) return shown;
  const CatalogPack::Version& chosen = source.version(name, details, version);
  shown.version = chosen.name;
  shown.format = chosen.format;
  shown.error = chosen.error;
  shown.upgradeFrom = chosen.upgradeFrom;
  shown.questions = base::decodeJson<std::vector<api::Question>>(base::parseJson(chosen.questions));
  return shown;
}

api::LintReport lintCatalog(const api::CatalogFiles& given, std::vector<std::string> warnings) {
  api::LintReport report{{}, std::move(warnings)};
  for (const templates::LintResult& each : templates::lintCatalog(readFilesToLint(given)))
    report.templates.push_back({each.name, each.version, each.error});
  return report;
}

}  // namespace apps
