// catalog.

#include <filesystem>
#include <ostream>
#include <sstream>

#include "base/base64.h"
#include "base/duration.h"
#include "base/utf8.h"
#include "base/wall_clock.h"
#include "clients/api/catalogs.h"
#include "clients/cli/process.h"
#include "clients/cli/questions.h"

namespace cli {
namespace {

constexpr const char* catalogRoute = "/drover/catalogs";
constexpr size_t maxLintBytes = size_t{16} * 1024 * 1024;

std::string catalogPath(const std::string& name) {
  return catalogRoute + ("/" + escaped(name));
}

void printCatalogState(Context& context, const Reply<api::Catalog>& catalog) {
  if (printedAsJson(context, catalog.sent)) return;
  const std::string commit = catalog.commit.substr(0, 12);
  const uint64_t count = catalog.templates.value_or(0);
  const uint64_t broken = catalog.broken.value_or(0);
  context.out << printable(catalog.name) << ": " << count
              << (count == 1 ? " template" : " templates")
              << (broken > 0 ? " (" + std::to_string(broken) + " broken)" : "")
              << (commit.empty() ? "" : " at commit " + printable(commit)) << "\n";
}

int addCatalog(Context& context) {
  api::NewCatalog asked;
  asked.name = context.operands[0];
  asked.url = context.operands[1];
  asked.secret = context.value("secret");
  if (context.has("ca")) asked.ca = readTextInput(context.value("ca"), size_t{32} * 1024);
  const auto added = [&] {
    const Progress progress(context, "Fetching the catalog");
    return context.client.post<api::Catalog>(catalogRoute, base::encodeRequest(asked));
  }();
  printCatalogState(context, added);
  return exitSuccess;
}

std::string catalogSource(const api::Catalog& catalog) {
  if (catalog.isBuiltIn) return "(built in)";
  const std::string ref = catalog.ref, directory = catalog.directory;
  return catalog.url + (ref.empty() && directory.empty() ? "" : "#" + ref) +
         (directory.empty() ? "" : ":" + directory);
}

int listCatalogs(Context& context) {
  const auto all = context.client.get<std::vector<api::Catalog>>(catalogRoute);
  printList(context, all.items(),
            {{"NAME", &api::Catalog::name},
             {"URL", catalogSource},
             {"COMMIT", [](const api::Catalog& each) { return each.commit.substr(0, 12); }},
             {"REFRESHED",
              [](const api::Catalog& each) {
                const std::optional<int64_t> time = base::parseTime(each.refreshedAt, 0);
                return time ? base::ageOf(base::unixTime() - *time) + " ago" : "";
              }},
             {"ERROR", &api::Catalog::error}});
  return exitSuccess;
}

int refreshCatalogs(Context& context) {
  Words names = context.operands;
  if (names.empty()) {
    const auto all = context.client.get<std::vector<api::Catalog>>(catalogRoute);
    for (const api::Catalog& each : all) names.push_back(each.name);
  }
  size_t failures = 0;
  for (const std::string& each : names) {
    try {
      printCatalogState(context, context.client.post<api::Catalog>(catalogPath(each) + "/refresh"));
    } catch (const ApiError& error) {
      if (names.size() == 1) throw;
      context.err << printable(each + ": " + error.what()) << "\n";
      failures++;
    }
  }
  return failures == 0 ? exitSuccess : failures == names.size() ? exitFailure : exitPartial;
}

int removeCatalogs(Context& context) {
  for (const std::string& each : context.operands) {
    context.client.call({"DELETE", catalogPath(each)});
    context.out << each << "\n";
  }
  return exitSuccess;
}

std::string fullTemplateName(const api::TemplateSummary& summary) {
  return summary.catalog + "/" + summary.name;
}

int searchTemplates(Context& context) {
  const auto found = context.client.get<api::TemplateList>(
      "/drover/templates?search=" + escaped(joined(context.operands, " ")) +
      "&catalog=" + escaped(context.value("catalog")));
  printList(context, found.items(found.templates),
            {{"NAME", fullTemplateName},
             {"VERSION", &api::TemplateSummary::version, 24},
             {"CATEGORY", &api::TemplateSummary::category, 20},
             {"DESCRIPTION", [](const api::TemplateSummary& each) {
                const std::string error = each.error;
                return error.empty() ? each.description : "BROKEN: " + error;
              }}});
  printWarnings(context, found.warnings);
  return exitSuccess;
}

Words questionRow(const api::Question& question) {
  const std::string options = cellText(question.options), label = question.label;
  std::string answer = question.fallback;
  if (answer.empty() && question.isGenerated) answer = "(generated)";
  if (answer.empty() && question.isRequired) answer = "(required)";
  return {printable(question.variable), printable(options.empty() ? question.type : options),
          truncated(printable(answer), 40),
          printable(label.empty() ? question.description : label)};
}

int showTemplate(Context& context) {
  const Reply<api::Template> shown = getTemplate(context.client, context.operands[0]);
  if (printedAsJson(context, shown.sent)) return exitSuccess;
  context.out << detailsText({{"Name", fullTemplateName(shown)},
                              {"Title", shown.title},
                              {"Description", shown.description},
                              {"Category", shown.category},
                              {"Format", shown.format},
                              {"Version", shown.version},
                              {"Versions", joined(shown.versions)},
                              {"UpgradeFrom", shown.upgradeFrom},
                              {"Error", shown.error}});
  Rows questions{{"VARIABLE", "TYPE", "DEFAULT", "LABEL"}};
  for (const api::Question& each : shown.questions) questions.push_back(questionRow(each));
  if (questions.size() > 1) context.out << "\n" << aligned(questions);

  std::string readme = shown.readme;
  std::erase(readme, '\r');
  std::istringstream lines(readme.empty() ? "" : "\n" + readme);
  for (std::string line; std::getline(lines, line);) context.out << printable(line) << "\n";
  return exitSuccess;
}

// Reads the files as a commit would have them: without .git and symbolic links.
std::string lintRequest(const std::filesystem::path& root) {
  namespace fs = std::filesystem;
  if (!fs::is_directory(root)) throw std::runtime_error(root.string() + " is not a directory");
  const bool hasFolders = fs::is_directory(root / "templates");
  std::map<std::string, std::string> texts, binaries;
  size_t bytes = 0;
  for (fs::recursive_directory_iterator entry(root), end; entry != end; ++entry) {
    const std::string path = entry->path().lexically_relative(root);
    if (entry->path().filename() == ".git" ||
        (hasFolders && entry.depth() == 0 && path != "templates")) {
      entry.disable_recursion_pending();
      continue;
    }
    if (entry->is_symlink() || !entry->is_regular_file()) continue;
    std::string content = readInput(entry->path(), maxLintBytes);
    const bool isText = base::isText(content);
    if (!isText && entry.depth() < 3) continue;  // an icon or a screenshot, outside of any version
    bytes += content.size();
    if (bytes > maxLintBytes) throw std::runtime_error(root.string() + " is larger than 16 MiB");
    (isText ? texts : binaries)[path] = isText ? std::move(content) : base::toBase64(content);
  }
  return base::encodeRequest(api::CatalogFiles{std::move(texts), std::move(binaries)});
}

int lintCatalog(Context& context) {
  const auto checked = context.client.post<api::LintReport>(catalogRoute + std::string("/lint"),
                                                            lintRequest(context.operands[0]));
  const bool isJson = printedAsJson(context, checked.sent);
  size_t failures = 0;
  for (const api::CheckedTemplate& each : checked.templates) {
    const std::string version = each.version, error = each.error;
    failures += !error.empty();
    if (!isJson)
      context.out << printable(each.name + (version.empty() ? "" : "@" + version) + ": " +
                               (error.empty() ? "ok" : error))
                  << "\n";
  }
  printWarnings(context, checked.warnings);
  return failures == 0 ? exitSuccess : exitFailure;
}

}  // namespace

Commands catalogCommands() {
  Commands commands{
      {"catalog add",
       "NAME URL[#REF[:DIR]]",
       "Add a catalog from a Git repository",
       {{"--ca", "FILE", "CA certificates of the Git server"},
        formatOption,
        {"--secret", "SECRET", "Secret with TOKEN, USER:TOKEN or an SSH private key"}},
       addCatalog},
      {"catalog lint",
       "DIR",
       "Check the templates of a local catalog",
       {formatOption},
       lintCatalog},
      {"catalog ls", "", "List catalogs", listOptions(), listCatalogs},
      {"catalog refresh",
       "[CATALOG...]",
       "Update catalogs to their latest commits",
       {formatOption},
       refreshCatalogs},
      {"catalog rm", "CATALOG...", "Remove catalogs; their applications stay", {}, removeCatalogs},
      {"catalog search", "[WORD...]", "List templates",
       listOptions({{"--catalog", "CATALOG", "Search only this catalog"}}), searchTemplates},
      {"catalog show",
       "CATALOG/TEMPLATE[@VERSION]",
       "Show a template's versions, questions and README",
       {formatOption},
       showTemplate}};
  for (Command& each : appCommands()) commands.push_back(std::move(each));
  return commands;
}

}  // namespace cli
