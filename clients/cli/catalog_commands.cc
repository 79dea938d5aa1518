// catalog.

#include <filesystem>
#include <ostream>
#include <sstream>

#include "base/base64.h"
#include "base/duration.h"
#include "base/utf8.h"
#include "base/wall_clock.h"
#include "clients/cli/process.h"
#include "clients/cli/questions.h"

namespace cli {
namespace {

constexpr const char* catalogRoute = "/drover/catalogs";
constexpr size_t maxLintBytes = size_t{16} * 1024 * 1024;

std::string catalogPath(const std::string& name) {
  return catalogRoute + ("/" + escaped(name));
}

void printCatalogState(Context& context, const Json& catalog) {
  if (printedAsJson(context, catalog)) return;
  const std::string commit = textOf(catalog, "Commit").substr(0, 12);
  const uint64_t count = base::number(catalog, "Templates");
  const uint64_t broken = base::number(catalog, "Broken");
  context.out << printable(textOf(catalog, "Name")) << ": " << count
              << (count == 1 ? " template" : " templates")
              << (broken > 0 ? " (" + std::to_string(broken) + " broken)" : "")
              << (commit.empty() ? "" : " at commit " + printable(commit)) << "\n";
}

int addCatalog(Context& context) {
  base::JsonWriter json;
  json.object().member("Name", context.operands[0]).member("URL", context.operands[1]);
  if (context.has("secret")) json.member("Secret", context.value("secret"));
  if (context.has("ca")) json.member("CA", readTextInput(context.value("ca"), size_t{32} * 1024));
  rapidjson::Document added;
  {
    const Progress progress(context, "Fetching the catalog");
    added = context.client.post(catalogRoute, json.endObject().text());
  }
  printCatalogState(context, added);
  return exitSuccess;
}

std::string catalogSource(const Json& catalog) {
  if (base::isTrue(catalog, "Builtin")) return "(built in)";
  const std::string ref = textOf(catalog, "Ref"), directory = textOf(catalog, "Dir");
  return textOf(catalog, "URL") + (ref.empty() && directory.empty() ? "" : "#" + ref) +
         (directory.empty() ? "" : ":" + directory);
}

int listCatalogs(Context& context) {
  const rapidjson::Document all = context.client.get(catalogRoute);
  printList(context, base::elements(all),
            {{"NAME", field("Name")},
             {"URL", catalogSource},
             {"COMMIT", [](const Json& each) { return textOf(each, "Commit").substr(0, 12); }},
             {"REFRESHED",
              [](const Json& each) {
                const std::optional<int64_t> time = base::parseTime(textOf(each, "RefreshedAt"), 0);
                return time ? base::ageOf(base::unixTime() - *time) + " ago" : "";
              }},
             {"ERROR", field("Error")}});
  return exitSuccess;
}

int refreshCatalogs(Context& context) {
  Words names = context.operands;
  if (names.empty()) {
    const rapidjson::Document all = context.client.get(catalogRoute);
    for (const Json& each : base::elements(all)) names.push_back(textOf(each, "Name"));
  }
  size_t failures = 0;
  for (const std::string& each : names) {
    try {
      printCatalogState(context, context.client.post(catalogPath(each) + "/refresh"));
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

std::string fullTemplateName(const Json& summary) {
  return textOf(summary, "Catalog") + "/" + textOf(summary, "Name");
}

int searchTemplates(Context& context) {
  const rapidjson::Document found =
      context.client.get("/drover/templates?search=" + escaped(joined(context.operands, " ")) +
                         "&catalog=" + escaped(context.value("catalog")));
  printList(context, base::elements(found, "Templates"),
            {{"NAME", fullTemplateName},
             {"VERSION", field("Version"), 24},
             {"CATEGORY", field("Category"), 20},
             {"DESCRIPTION", [](const Json& each) {
                const std::string error = textOf(each, "Error");
                return error.empty() ? textOf(each, "Description") : "BROKEN: " + error;
              }}});
  printWarnings(context, base::texts(found, "Warnings"));
  return exitSuccess;
}

Words questionRow(const Json& question) {
  const std::string options = textOf(question, "Options"), label = textOf(question, "Label");
  std::string answer = textOf(question, "Default");
  if (answer.empty() && base::isTrue(question, "Generated")) answer = "(generated)";
  if (answer.empty() && base::isTrue(question, "Required")) answer = "(required)";
  return {printable(textOf(question, "Variable")),
          printable(options.empty() ? textOf(question, "Type") : options),
          truncated(printable(answer), 40),
          printable(label.empty() ? textOf(question, "Description") : label)};
}

int showTemplate(Context& context) {
  const rapidjson::Document shown = getTemplate(context.client, context.operands[0]);
  if (printedAsJson(context, shown)) return exitSuccess;
  Rows facts{{"Name:", printable(fullTemplateName(shown))}};
  for (const char* each : {"Title", "Description", "Category", "Format", "Version", "Versions",
                           "UpgradeFrom", "Error"}) {
    const std::string text = textOf(shown, each);
    if (!text.empty()) facts.push_back({each + std::string(":"), printable(text)});
  }
  context.out << aligned(facts);

  Rows questions{{"VARIABLE", "TYPE", "DEFAULT", "LABEL"}};
  for (const Json& each : base::elements(shown, "Questions"))
    questions.push_back(questionRow(each));
  if (questions.size() > 1) context.out << "\n" << aligned(questions);

  std::string readme = textOf(shown, "Readme");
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
  base::JsonWriter json;
  return json.object().members("Files", texts).members("BinaryFiles", binaries).endObject().text();
}

int lintCatalog(Context& context) {
  const rapidjson::Document checked =
      context.client.post(catalogRoute + std::string("/lint"), lintRequest(context.operands[0]));
  const bool isJson = printedAsJson(context, checked);
  size_t failures = 0;
  for (const Json& each : base::elements(checked, "Templates")) {
    const std::string version = textOf(each, "Version"), error = textOf(each, "Error");
    failures += !error.empty();
    if (!isJson)
      context.out << printable(textOf(each, "Name") + (version.empty() ? "" : "@" + version) +
                               ": " + (error.empty() ? "ok" : error))
                  << "\n";
  }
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
