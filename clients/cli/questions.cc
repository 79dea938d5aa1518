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
std::string answerHint(const api::Question& question) {
  const std::string type = question.type, min = cellText(question.min),
                    max = cellText(question.max);
  if (type == "boolean") return "y/n";
  if (type == "enum") return cellText(question.options);
  if (type == "multiline") return R"(end with a line that has only ".")";
  Words parts;
  if (!min.empty()) parts.push_back("at least " + min);
  if (!max.empty()) parts.push_back("at most " + max);
  if (type == "int") parts.insert(parts.begin(), "a number");
  return joined(parts) + (type == "int" || parts.empty() ? "" : " characters");
}

bool looksLikeAnswer(const api::Question& question, const std::string& answer) {
  const std::string type = question.type;
  if (type == "boolean")
    return std::ranges::contains(Words{"y", "n", "yes", "no", "true", "false"},
                                 base::lowered(answer));
  if (type == "enum")
    return std::ranges::contains(question.options, base::lowered(answer), base::lowered);
  if (type == "hostname") return answer.find_first_of(" ,:/") == answer.npos;
  if (type != "int") return true;
  const std::optional<int64_t> number = parseInteger(answer);
  return number && *number >= question.min.value_or(*number) &&
         *number <= question.max.value_or(*number);
}

// Returns how to show the answer that an empty line selects, or nothing if there is none.
std::string prefilledAnswer(const api::Question& question,
                            const std::optional<std::string>& previous) {
  const bool isGenerated = question.isGenerated;
  const bool keeps = previous && !(previous->empty() && (isGenerated || question.isRequired));
  const std::string answer = keeps ? *previous : question.fallback;
  if (answer.empty()) return isGenerated ? "generate" : "";
  if (question.type == "password" || isGenerated) return keeps ? "keep" : "default";
  return truncated(printable(answer), 60);
}

}  // namespace

Reply<api::Template> getTemplate(Client& client, const std::string& catalog,
                                 const std::string& name, const std::string& version) {
  if (catalog.empty() || name.empty())
    throw UsageError("name a template as CATALOG/TEMPLATE or CATALOG/TEMPLATE@VERSION");
  return client.get<api::Template>("/drover/templates/" + escaped(catalog) + "/" + escaped(name) +
                                   (version.empty() ? "" : "?version=" + escaped(version)));
}

Reply<api::Template> getTemplate(Client& client, const std::string& reference) {
  const size_t at = reference.find('@');
  const std::string path = reference.substr(0, at);
  const size_t slash = path.find('/');
  return getTemplate(client, slash == path.npos ? "drover" : path.substr(0, slash),
                     path.substr(slash + 1), at == path.npos ? "" : reference.substr(at + 1));
}

std::optional<std::string> askQuestion(Context& context, const api::Question& question,
                                       const std::optional<std::string>& previous, bool isNew) {
  const std::string label = question.label, hint = answerHint(question),
                    description = question.description,
                    prefilled = prefilledAnswer(question, previous);
  if (!label.empty()) context.err << printable(label) << (description.empty() ? "\n" : ": ");
  if (!description.empty()) context.err << printable(description) << "\n";
  const std::string prompt = (isNew ? "  (new) " : "  ") + printable(question.variable) +
                             (hint.empty() ? "" : " (" + printable(hint) + ")") +
                             (prefilled.empty() ? "" : " [" + prefilled + "]") + ": ";
  while (true) {
    std::string answer = promptForAnswer(context, prompt, question.type);
    if (answer.empty() && (!prefilled.empty() || !question.isRequired)) return std::nullopt;
    if (!answer.empty() && looksLikeAnswer(question, answer)) return answer;
    context.err << (answer.empty() ? "  An answer is required.\n" : "  That answer is invalid.\n");
  }
}

}  // namespace cli
