#include "clients/cli/arguments.h"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <sstream>

#include "clients/cli/format_template.h"
#include "clients/cli/output.h"
#include "clients/cli/overview.h"
#include "clients/cli/table.h"

namespace cli {
namespace {

std::string joinedPath(const std::string& group, std::string_view name) {
  return (group.empty() ? "" : group + " ").append(name);
}

std::string optionLabel(const Option& option) {
  std::string label(option.names);
  if (const size_t comma = label.find(','); comma != label.npos) label.insert(comma + 1, " ");
  return option.value.empty() ? label : label.append(" ").append(option.value);
}

void checkOperands(const Command& command, size_t count) {
  size_t least = 0, most = 0;
  std::istringstream words{std::string(command.operands)};
  for (std::string word; words >> word;) {
    if (word == "--") continue;
    if (!word.starts_with('[') && ++least > count)
      throw UsageError("the argument " + word.substr(0, word.find("...")) + " is missing");
    most = !word.contains("...") ? most + 1 : SIZE_MAX;
  }
  if (count > most) throw UsageError("there are too many arguments");
}

std::string examplesText(const std::string& path) {
  std::string text;
  for (const std::string_view each : examplesOf(path))
    text.append(text.empty() ? "\nExamples:\n" : "").append("  docker drover ").append(each) +=
        '\n';
  return text;
}

std::string commandList(const std::string& group) {
  std::vector<std::pair<std::string, std::string>> left = childrenOf(group);
  const std::vector<HelpSection> single{{"Commands", {}}};
  std::string text;
  for (const HelpSection& section : group.empty() ? helpSections() : single) {
    Rows rows;
    std::erase_if(left, [&](const auto& child) {
      const bool isListed =
          section.commands.empty() || std::ranges::contains(section.commands, child.first);
      if (isListed) rows.push_back({"  " + child.first, child.second});
      return isListed;
    });
    text.append("\n").append(section.title).append(":\n").append(aligned(rows));
  }
  return text;
}

}  // namespace

Resolved resolve(const Words& arguments) {
  Resolved resolved;
  auto word = arguments.begin();
  for (; word != arguments.end(); ++word) {
    const std::string name = *word == "list" ? "ls" : *word;
    const std::string path = joinedPath(resolved.path, name);
    const auto group = std::ranges::find(allGroups(), path, &Group::path);
    const auto command = std::ranges::find(allCommands(), path, &Command::path);
    if (group == allGroups().end() && command == allCommands().end()) break;
    if (command != allCommands().end()) resolved.command = &*command;
    resolved.path = path;
  }
  resolved.rest.assign(word, arguments.end());
  return resolved;
}

std::vector<std::pair<std::string, std::string>> childrenOf(const std::string& group) {
  std::vector<std::pair<std::string, std::string>> children;
  const std::string prefix = joinedPath(group, "");
  auto add = [&](std::string_view path, std::string_view help) {
    if (path.starts_with(prefix) && path.find(' ', prefix.size()) == path.npos)
      children.emplace_back(path.substr(prefix.size()), help);
  };
  for (const Group& each : allGroups()) add(each.path, each.help);
  for (const Command& each : allCommands()) add(each.path, each.help);
  std::ranges::sort(children);
  return children;
}

Words wordsForParser(std::span<const std::string> words, const CLI::App& app) {
  Words result;
  bool hasOptions = true;
  for (const std::string& word : words) {
    hasOptions = hasOptions && word != "--";
    const std::string name = word.substr(0, word.size() - 1);
    const bool isEmpty = hasOptions && word.starts_with("--") && word.ends_with('=');
    const CLI::Option* option = isEmpty ? app.get_option_no_throw(name) : nullptr;
    if (option && option->get_items_expected_min() > 0) {
      result.insert(result.end(), {name, ""});
    } else {
      result.push_back(word);
    }
  }
  std::ranges::reverse(result);
  return result;
}

bool parseArguments(const Command& command, const Words& arguments, Context& context) {
  // A command that passes its arguments on has options of its own only before a leading "--".
  auto passed = arguments.end();
  if (command.operands.starts_with("--")) {
    if (arguments == Words{"--help"} || arguments == Words{"-h"}) return false;
    passed = std::ranges::find(arguments, "--");
    const bool startsWithOwn =
        passed != arguments.end() && std::ranges::any_of(command.options, [&](const Option& each) {
          return arguments.front().starts_with("--" + each.name());
        });
    if (!startsWithOwn) passed = arguments.begin();
  }

  CLI::App app;
  std::vector<CLI::Option*> options;
  for (const Option& each : command.options) {
    const std::string names(each.names);
    CLI::Option* option =
        each.value.empty() ? app.add_flag(names) : app.add_option(names)->expected(1);
    if (each.repeats) option->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    options.push_back(option->allow_extra_args(false));
  }
  app.add_option("operands", context.operands);
  Words reversed = wordsForParser({arguments.begin(), passed}, app);
  try {
    app.parse(reversed);
  } catch (const CLI::CallForHelp&) {
    return false;
  } catch (const CLI::ExtrasError&) {
    throw UsageError("unknown flag: " + app.remaining().front());
  } catch (const CLI::ParseError& error) {
    throw UsageError(error.what());
  }
  for (size_t i = 0; i < options.size(); i++) {
    const bool isOff = command.options[i].value.empty() && options[i]->count() > 0 &&
                       options[i]->results().back() == "false";
    if (options[i]->count() > 0 && !isOff)
      context.options[command.options[i].name()] = options[i]->results();
  }
  if (passed != arguments.end() && *passed == "--") ++passed;
  context.operands.insert(context.operands.end(), passed, arguments.end());
  checkOperands(command, context.operands.size());
  const std::string format = context.value("format", "table");
  if (format != "table" && format != "json" && command.path != "node join-command") {
    const auto option = std::ranges::find(command.options, "format", &Option::name);
    if (option->help != listFormatOption.help)
      throw UsageError("--format must be table or json; only lists take a template");
    const FormatTemplate checked(format);
  }
  return true;
}

std::string usageOf(const Command& command) {
  std::string usage = "docker drover " + std::string(command.path);
  if (!command.options.empty()) usage += " [OPTIONS]";
  return command.operands.empty() ? usage : usage.append(" ").append(command.operands);
}

std::string helpText(const Resolved& resolved) {
  std::ostringstream text;
  Rows rows;
  if (resolved.command) {
    text << "Usage:  " << usageOf(*resolved.command) << "\n\n" << resolved.command->help << "\n";
    for (const Option& each : resolved.command->options)
      rows.push_back({(each.names.starts_with("--") ? "      " : "  ") + optionLabel(each),
                      std::string(each.help)});
    if (!rows.empty()) text << "\nOptions:\n" << aligned(rows);
    return text.str() + examplesText(resolved.path);
  }
  const std::string name =
      joinedPath("docker drover", resolved.path) + (resolved.path.empty() ? "" : " ");
  const auto group = std::ranges::find(allGroups(), resolved.path, &Group::path);
  text << "Usage:  " << name << "COMMAND\n\n"
       << (group == allGroups().end() ? "Manage a drover cluster" : group->help) << "\n"
       << commandList(resolved.path) << examplesText(resolved.path) << "\nRun '" << name
       << "COMMAND --help' for more information on a command.\n";
  return text.str();
}

std::string commandReference() {
  std::ostringstream text;
  for (const Command& command : allCommands()) {
    text << "### " << command.path << "\n\n"
         << command.help << ".\n\n    " << usageOf(command) << "\n\n";
    if (command.options.empty()) continue;
    text << "| Option | Description |\n|---|---|\n";
    for (const Option& each : command.options)
      text << "| `" << optionLabel(each) << "` | " << each.help << " |\n";
    text << "\n";
  }
  text << "### Aliases\n\n| Command | Alias |\n|---|---|\n| `ls` | `list` |\n";
  return text.str();
}

}  // namespace cli
