#include "workloads/apps/templates/catalog.h"

#include <re2/re2.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/api_error.h"
#include "base/utf8.h"
#include "workloads/apps/templates/answers.h"

namespace templates {
namespace {

constexpr size_t maxCatalogBytes = size_t{64} * 1024 * 1024, maxCatalogFiles = 50'000;
constexpr size_t maxCatalogTemplates = 5'000, maxTemplateVersions = 200;
constexpr size_t maxTemplateErrorBytes = 1'000;

// Returns the start of a text as one line.
std::string shortLine(std::string_view text, size_t limit) {
  std::string line;
  for (const char each : base::textPrefix(text.substr(0, limit))) {
    if (static_cast<unsigned char>(each) > ' ') {
      line += each;
    } else if (!line.empty() && line.back() != ' ') {
      line += ' ';
    }
  }
  if (line.ends_with(' ')) line.pop_back();
  return line;
}

void applyTemplateLimits(Template& each, const docker::Files& files) {
  static const RE2 validName("[A-Za-z0-9_][A-Za-z0-9_.-]{0,99}");
  if (!RE2::FullMatch(each.name, validName))
    each.error = R"(the name of a template must have at most 100 letters, digits and "_.-")";
  if (each.error.empty() && each.versions.empty()) each.error = "the template has no version";
  if (each.versions.size() > maxTemplateVersions) each.versions.resize(maxTemplateVersions);
  if (!each.error.empty()) each.versions.clear();
  each.name = shortLine(each.name, 255);
  each.title = shortLine(each.title, 100);
  if (each.title.empty()) each.title = each.name;
  each.description = shortLine(each.description, 500);
  each.category = shortLine(each.category, 50);
  each.error = shortLine(each.error, maxTemplateErrorBytes);
  each.readme.resize(base::textPrefix(std::string_view(each.readme).substr(0, 65'536)).size());
  const auto icon = files.find(each.icon);
  if (icon == files.end() || icon->second.size() > maxIconBytes || imageType(each.icon).empty())
    each.icon.clear();
}

Definition defineChecked(const Version& version) {
  if (!version.error.empty()) throw base::ApiError(400, version.error);
  checkVersionSize(version.files);
  Definition definition = version.format->define(version.files);
  if (definition.version.empty() || definition.version != shortLine(definition.version, 100))
    throw base::ApiError(400, "the version must be one line of 1 to 100 characters");
  size_t bytes = 0;  // YAML aliases can make the questions much larger than their file
  for (const Question& each : definition.questions) {
    bytes += each.label.size() + each.description.size() + each.defaultAnswer.size();
    for (const std::string& option : each.options) bytes += sizeof(std::string) + option.size();
  }
  if (definition.questions.size() > maxQuestions || bytes > maxAnswersBytes)
    throw base::ApiError(413,
                         "the version exceeds the limit of 256 questions with 256 KiB of text");
  return definition;
}

Answers sampleAnswers(std::vector<Question> questions) {
  for (Question& each : questions) {
    each.pattern.clear();
    if (!each.isRequired || !each.defaultAnswer.empty() ||
        each.generator != Question::Generator::none)
      continue;
    each.defaultAnswer = !each.options.empty() ? each.options.front()
                         : each.type == Question::Type::integer
                             ? std::to_string(each.min.value_or(1))
                         : each.type == Question::Type::boolean ? "false"
                                                                : "example";
    each.min = each.max = std::nullopt;
  }
  return completeAnswers(questions, {}, {});
}

}  // namespace

std::vector<std::string> selectCatalogFiles(const std::vector<docker::FileEntry>& files) {
  const bool hasFolders = std::ranges::any_of(files, [](const docker::FileEntry& each) {
    return each.path.starts_with("templates/") && each.path.ends_with("/config.yml");
  });
  std::vector<std::string> paths;
  size_t bytes = 0;
  const docker::FileEntry* largest = nullptr;
  for (const docker::FileEntry& each : files) {
    if (hasFolders && !each.path.starts_with("templates/")) continue;
    const bool isInVersion = hasFolders && std::ranges::count(each.path, '/') > 2;
    if (!isInVersion && each.size > maxIconBytes && !imageType(each.path).empty()) continue;
    if (!largest || each.size > largest->size) largest = &each;
    bytes += each.size;
    paths.push_back(each.path);
  }
  if (largest && (bytes > maxCatalogBytes || paths.size() > maxCatalogFiles))
    throw base::ApiError(413,
                         "the catalog exceeds the limit of 64 MiB in 50,000 files; its "
                         "largest file is " +
                             shortLine(largest->path, 255));
  return paths;
}

std::vector<Template> readCatalog(const docker::Files& files) {
  // The last reader accepts any folder below templates/, which other layouts may have too.
  std::vector<Template> all = readDokployCatalog(files);
  if (all.empty()) all = readPortainerCatalog(files);
  if (all.empty()) all = readTemplateFolders(files);
  if (all.empty())
    throw base::ApiError(400,
                         "found no templates; a catalog has templates/NAME/config.yml, Dokploy's "
                         "blueprints/ or Portainer's templates.json");
  if (all.size() > maxCatalogTemplates)
    throw base::ApiError(413, "the catalog exceeds the limit of 5,000 templates");
  for (Template& each : all) applyTemplateLimits(each, files);
  std::ranges::stable_sort(all, {}, &Template::name);
  return all;
}

std::vector<DefinedVersion> defineVersions(const Template& source) {
  std::vector<DefinedVersion> all;
  std::set<std::string> names;
  for (const Version& version : source.versions) {
    DefinedVersion defined{{version.folder.empty() ? "unknown" : shortLine(version.folder, 100)}};
    try {
      defined.definition = defineChecked(version);
    } catch (const base::ApiError& error) {
      defined.error = shortLine(error.what(), maxTemplateErrorBytes);
    }
    // Rancher's catalogs repeat versions in several folders. The latest folder keeps the name.
    std::string& name = defined.definition.version;
    while (!names.insert(name).second) name += "+" + shortLine(version.folder, 100);
    all.push_back(std::move(defined));
  }
  return all;
}

std::vector<LintResult> lintCatalog(const docker::Files& files) {
  std::vector<LintResult> results;
  for (const Template& each : readCatalog(files)) {
    if (!each.error.empty()) results.push_back({each.name, "", each.error});
    const std::vector<DefinedVersion> versions = defineVersions(each);
    for (size_t i = 0; i < versions.size(); i++) {
      const Definition& definition = versions[i].definition;
      results.push_back({each.name, definition.version, versions[i].error});
      if (!versions[i].error.empty()) continue;
      try {
        const Version& version = each.versions[i];
        version.format->render(version.files, sampleAnswers(definition.questions), "example");
      } catch (const base::ApiError& error) {
        results.back().error = shortLine(error.what(), maxTemplateErrorBytes);
      }
    }
  }
  return results;
}

void checkVersionSize(const docker::Files& files) {
  size_t bytes = 0;
  for (const auto& each : files) bytes += each.second.size();
  if (bytes > docker::maxProjectBytes || files.size() > docker::maxProjectFiles)
    throw base::ApiError(413, "the version exceeds the limit of 512 KiB in 256 files");
}

std::string_view imageType(std::string_view path) {
  constexpr std::pair<std::string_view, std::string_view> types[] = {
      {".svg", "image/svg+xml"}, {".png", "image/png"},   {".jpg", "image/jpeg"},
      {".jpeg", "image/jpeg"},   {".webp", "image/webp"}, {".gif", "image/gif"},
      {".ico", "image/x-icon"}};
  for (const auto& [extension, type] : types) {
    if (path.ends_with(extension)) return type;
  }
  return {};
}

}  // namespace templates
