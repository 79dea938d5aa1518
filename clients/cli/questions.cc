#include "clients/cli/questions.h"

#include <algorithm>
#include <ostream>

#include "base/text.h"
#include "clients/cli/prompts.h"

namespace cli {
namespace {

std::string promptForAnswer(Context& context, const std::string& prompt, const std::string& type) {
  std::string line = type == "password" ? askHidden(context, prompt) : askLine(context, prompt);
  if (type != "multiline" || line.empty()) return line;
  std::string text;
  for (; line != "."; line = askLine(context, "")) text += line + "\n";
  return text;
}

// Returns what the question expects, such as "y/n", or nothing.
std::string answerHint(const Json& question) {
  const std::string type = textOf(question, "Type"), min = textOf(question, "Min"),
                    max = textOf(question, "Max");
  if (type == "boolean") return "y/n";
  if (type == "enum") return textOf(question, "Options");
  if (type == "multiline") return R"(end with a line that has only ".")";
  Words parts;
  if (!min.empty()) parts.push_back("at least " + min);
  if (!max.empty()) parts.push_back("at most " + max);
  if (type == "int") parts.insert(parts.begin(), "a number");
  return joined(parts) + (type == "int" || parts.empty() ? "" : " characters");
}

bool looksLikeAnswer(const Json& question, const std::string& answer) {
  const std::string type = textOf(question, "Type");
  if (type == "boolean")
    return std::ranges::count(Words{"y", "n", "yes", "no", "true", "false"},
                              base::lowered(answer)) > 0;
  if (type == "enum")
    return std::ranges::count(base::texts(question, "Options"), base::lowered(answer),
                              base::lowered) > 0;
  if (type == "hostname") return answer.find_first_of(" ,:/") == answer.npos;
  if (type != "int") return true;
  const std::optional<int64_t> number = parseInteger(answer);
  return number && *number >= parseInteger(textOf(question, "Min")).value_or(*number) &&
         *number <= parseInteger(textOf(question, "Max")).value_or(*number);
}

// Returns how to show the answer that an empty line selects, or nothing if there is none.
std::string prefilledAnswer(const Json& question, const std::optional<std::string>& previous) {
  const bool isGenerated = base::isTrue(question, "Generated");
  const bool keeps =
      previous && !(previous->empty() && (isGenerated || base::isTrue(question, "Required")));
  const std::string answer = keeps ? *previous : textOf(question, "Default");
  if (answer.empty()) return isGenerated ? "generate" : "";
  if (textOf(question, "Type") == "password" || isGenerated) return keeps ? "keep" : "default";
  return truncated(printable(answer), 60);
}

}  // namespace

rapidjson::Document getTemplate(Client& client, const std::string& catalog, const std::string& name,
                                const std::string& version) {
  if (catalog.empty() || name.empty())
    throw UsageError("name a template as CATALOG/TEMPLATE or CATALOG/TEMPLATE@VERSION");
  return client.get("/drover/templates/" + escaped(catalog) + "/" + escaped(name) +
                    (version.empty() ? "" : "?version=" + escaped(version)));
}

rapidjson::Document getTemplate(Client& client, const std::string& reference) {
  const size_t at = reference.find('@');
  const std::string path = reference.substr(0, at);
  const size_t slash = path.find('/');
  return getTemplate(client, slash == path.npos ? "drover" : path.substr(0, slash),
                     path.substr(slash + 1), at == path.npos ? "" : reference.substr(at + 1));
}

std::optional<std::string> askQuestion(Context& context, const Json& question,
                                       const std::optional<std::string>& previous, bool isNew) {
  const std::string label = textOf(question, "Label"), hint = answerHint(question),
                    description = textOf(question, "Description"),
                    prefilled = prefilledAnswer(question, previous);
  if (!label.empty()) context.err << printable(label) << (description.empty() ? "\n" : ": ");
  if (!description.empty()) context.err << printable(description) << "\n";
  const std::string prompt = (isNew ? "  (new) " : "  ") + printable(textOf(question, "Variable")) +
                             (hint.empty() ? "" : " (" + printable(hint) + ")") +
                             (prefilled.empty() ? "" : " [" + prefilled + "]") + ": ";
  while (true) {
    const std::string answer = promptForAnswer(context, prompt, textOf(question, "Type"));
    if (answer.empty() && (!prefilled.empty() || !base::isTrue(question, "Required")))
      return std::nullopt;
    if (!answer.empty() && looksLikeAnswer(question, answer)) return answer;
    context.err << (answer.empty() ? "  An answer is required.\n" : "  That answer is invalid.\n");
  }
}

}  // namespace cli
