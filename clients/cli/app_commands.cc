// app.

#include <unistd.h>

#include <ostream>

#include "clients/cli/deployment.h"
#include "clients/cli/process.h"
#include "clients/cli/questions.h"

namespace cli {
namespace {

Answers answersInOptions(const Context& context) {
  Answers answers;
  if (context.has("answers"))
    answers = parseAnswersFile(readInput(context.value("answers"), size_t{1024} * 1024));
  for (const std::string& each : context.values("set")) {
    auto [key, value] = splitPair(each);
    answers[key] = std::move(value);
  }
  return answers;
}

// Returns a null value if there is no such stack.
rapidjson::Document findAppStack(Client& client, const std::string& stack) {
  try {
    return client.get(stackPath(stack));
  } catch (const ApiError& error) {
    if (error.status != 404) throw;
    return {};
  }
}

// Returns the stack, which has the member Template.
rapidjson::Document getInstalledApp(Client& client, const std::string& stack) {
  rapidjson::Document found = client.get(stackPath(stack));
  if (!base::child(found, "Template").IsObject())
    throw std::runtime_error("stack " + stack + " was not installed from a template");
  return found;
}

Answers storedAnswers(Client& client, const std::string& stack) {
  return base::textMap(client.get(stackPath(stack) + "/files"), "Variables");
}

// Sends only the answers that the user gave, so that the server keeps or generates the others.
// `previous` is empty for a new stack.
int deployTemplate(Context& context, const std::string& stack, const Json& chosen, Answers answers,
                   const std::optional<Answers>& previous) {
  if (const std::string error = textOf(chosen, "Error"); !error.empty())
    throw std::runtime_error("template " + textOf(chosen, "Catalog") + "/" +
                             textOf(chosen, "Name") + " cannot be installed: " + error);
  const bool prompts =
      ::isatty(STDIN_FILENO) && !context.has("no-prompt") && !context.has("answers");
  for (const Json& question : base::elements(chosen, "Questions")) {
    const std::string variable = textOf(question, "Variable");
    if (answers.contains(variable)) continue;
    std::optional<std::string> before;
    if (previous && previous->contains(variable)) before = previous->at(variable);
    const bool isNew = previous && !before;
    if (prompts) {
      if (auto answer = askQuestion(context, question, before, isNew)) answers[variable] = *answer;
    } else if (isNew && !base::isTrue(question, "Generated")) {
      context.err << "New question " << printable(variable) << "; you can answer it with --set\n";
    }
  }

  base::JsonWriter json;
  json.object().object("Template");
  for (const char* each : {"Catalog", "Name", "Version"}) json.member(each, textOf(chosen, each));
  json.endObject().members("Variables", answers).endObject();
  return deploy(context, stack, json.text());
}

int installApp(Context& context) {
  const std::string& stack = context.operands[1];
  Answers answers = answersInOptions(context);
  const rapidjson::Document chosen = getTemplate(context.client, context.operands[0]);
  const rapidjson::Document existing = findAppStack(context.client, stack);
  std::optional<Answers> previous;
  if (existing.IsObject()) {
    if (textOf(existing, "State") != "removed")
      throw std::runtime_error("stack " + stack +
                               R"( already exists; choose another name, or change an application )"
                               R"(with "docker drover app upgrade")");
    previous = storedAnswers(context.client, stack);
  }
  return deployTemplate(context, stack, chosen, std::move(answers), previous);
}

int upgradeApp(Context& context) {
  const std::string& stack = context.operands[0];
  Answers answers = answersInOptions(context);
  const rapidjson::Document app = getInstalledApp(context.client, stack);
  const Json& installed = base::child(app, "Template");
  const rapidjson::Document chosen =
      getTemplate(context.client, textOf(installed, "Catalog"), textOf(installed, "Name"),
                  context.value("version"));
  if (textOf(installed, "Version") != textOf(chosen, "Version"))
    context.err << printable("Changing " + stack + " from version " + textOf(installed, "Version") +
                             " to " + textOf(chosen, "Version"))
                << "\n";
  return deployTemplate(context, stack, chosen, std::move(answers),
                        storedAnswers(context.client, stack));
}

int printAppAnswers(Context& context) {
  const std::string& stack = context.operands[0];
  getInstalledApp(context.client, stack);
  const rapidjson::Document files = context.client.get(stackPath(stack) + "/files");
  if (!printedAsJson(context, base::child(files, "Variables")))
    context.out << formatAnswersFile(base::textMap(files, "Variables"));
  return exitSuccess;
}

}  // namespace

Commands appCommands() {
  constexpr Option answers{"--answers", "FILE",
                           "Read KEY=VALUE lines from a file (- for stdin), and ask no questions"};
  constexpr Option noPrompt{"--no-prompt", "", "Ask no questions on a terminal"};
  constexpr Option set{"--set", "KEY=VALUE", "Answer a question", true};
  constexpr Option version{"--version", "VERSION", "Version of the template (default: the latest)"};
  return {{"app answers",
           "STACK",
           "Print an application's answers, including its passwords",
           {formatOption},
           printAppAnswers},
          {"app install", "CATALOG/TEMPLATE[@VERSION] STACK", "Install a template as a stack",
           deployOptions({answers, noPrompt, set}), installApp},
          {"app upgrade", "STACK", "Change an application's version or answers",
           deployOptions({answers, noPrompt, set, version}), upgradeApp}};
}

}  // namespace cli
