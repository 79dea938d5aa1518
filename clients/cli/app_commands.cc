// app.

#include <unistd.h>

#include <ostream>

#include "clients/api/catalogs.h"
#include "clients/api/stacks.h"
#include "clients/cli/deployment.h"
#include "clients/cli/process.h"
#include "clients/cli/questions.h"

namespace cli {
namespace {

Answers answersInOptions(const Context& context) {
  Answers answers;
  if (context.has("answers"))
    answers = parseAnswersFile(readTextInput(context.value("answers"), size_t{1024} * 1024));
  for (const std::string& each : context.values("set")) {
    auto [key, value] = splitPair(each);
    answers[key] = std::move(value);
  }
  return answers;
}

std::optional<api::Stack> findAppStack(Client& client, const std::string& stack) {
  try {
    return client.get<api::Stack>(stackPath(stack));
  } catch (const ApiError& error) {
    if (error.status != 404) throw;
    return {};
  }
}

api::InstalledTemplate getInstalledApp(Client& client, const std::string& stack) {
  const auto found = client.get<api::Stack>(stackPath(stack));
  if (!found.origin)
    throw std::runtime_error("stack " + stack + " was not installed from a template");
  return *found.origin;
}

Answers storedAnswers(Client& client, const std::string& stack) {
  return client.get<api::StackFiles>(stackPath(stack) + "/files").variables;
}

// Sends only the answers that the user gave, so that the server keeps or generates the others.
// `previous` is empty for a new stack.
int deployTemplate(Context& context, const std::string& stack, const api::Template& chosen,
                   Answers answers, const std::optional<Answers>& previous) {
  if (!chosen.error.empty())
    throw std::runtime_error("template " + chosen.catalog + "/" + chosen.name +
                             " cannot be installed: " + chosen.error);
  const bool prompts =
      ::isatty(STDIN_FILENO) && !context.has("no-prompt") && !context.has("answers");
  for (const api::Question& question : chosen.questions) {
    const std::string& variable = question.variable;
    if (answers.contains(variable)) continue;
    std::optional<std::string> before;
    if (previous && previous->contains(variable)) before = previous->at(variable);
    const bool isNew = previous && !before;
    if (prompts) {
      if (auto answer = askQuestion(context, question, before, isNew)) answers[variable] = *answer;
    } else if (isNew && !question.isGenerated) {
      context.err << "New question " << printable(variable) << "; you can answer it with --set\n";
    }
  }

  api::Deploy source;
  source.origin = {chosen.catalog, chosen.name, chosen.version};
  for (const auto& [name, answer] : answers) source.variables[name].text = base::encodeJson(answer);
  return deploy(context, stack, std::move(source));
}

int installApp(Context& context) {
  const std::string& stack = context.operands[1];
  Answers answers = answersInOptions(context);
  const api::Template chosen = getTemplate(context.client, context.operands[0]);
  const std::optional<api::Stack> existing = findAppStack(context.client, stack);
  std::optional<Answers> previous;
  if (existing) {
    if (existing->state != "removed")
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
  const api::InstalledTemplate installed = getInstalledApp(context.client, stack);
  const api::Template chosen =
      getTemplate(context.client, installed.catalog, installed.name, context.value("version"));
  if (installed.version != chosen.version)
    context.err << printable("Changing " + stack + " from version " + installed.version + " to " +
                             chosen.version)
                << "\n";
  return deployTemplate(context, stack, chosen, std::move(answers),
                        storedAnswers(context.client, stack));
}

int printAppAnswers(Context& context) {
  const std::string& stack = context.operands[0];
  getInstalledApp(context.client, stack);
  const auto files = context.client.get<api::StackFiles>(stackPath(stack) + "/files");
  if (!printedAsJson(context, files.sentAs(files.variables)))
    context.out << formatAnswersFile(files.variables);
  return exitSuccess;
}

int listApps(Context& context) {
  const auto all = context.client.get<std::vector<api::Stack>>("/drover/stacks");
  std::vector<Item<api::Stack>> apps = all.items();
  std::erase_if(apps, [](const auto& each) { return !each.value->origin; });
  printList(context, apps,
            {{"NAME", &api::Stack::name},
             {"TEMPLATE",
              [](const api::Stack& app) { return app.origin->catalog + "/" + app.origin->name; }},
             {"VERSION", [](const api::Stack& app) { return app.origin->version; }},
             {"UPGRADE", [](const api::Stack& app) { return app.origin->upgrade; }},
             {"STATE", &api::Stack::state}});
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
          {"app ls", "", "List the applications that were installed from a catalog", listOptions(),
           listApps},
          stackRemoval("app rm", "Remove applications, as stack rm does"),
          {"app upgrade", "STACK", "Change an application's version or answers",
           deployOptions({answers, noPrompt, set, version}), upgradeApp}};
}

}  // namespace cli
