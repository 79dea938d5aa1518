#pragma once

// Parses the arguments after `docker drover` against the table of commands, and formats help.

#include <span>
#include <string>

#include "clients/cli/command.h"

namespace CLI {  // NOLINT(readability-identifier-naming)
class App;
}

namespace cli {

// How far the leading words lead in the tree of commands.
struct Resolved {
  std::string path;                  // without aliases; empty at the top
  const Command* command = nullptr;  // null if `path` is a group
  Words rest;
};
Resolved resolve(const Words& arguments);

// Returns the name and the help of each command and group directly below a group.
std::vector<std::pair<std::string, std::string>> childrenOf(const std::string& group);

// Returns the words as CLI11 parses them: in reverse, and with `--name=` as two words, because
// CLI11 would take the next word as the value of that option.
Words wordsForParser(std::span<const std::string> words, const CLI::App& app);

// Fills in the operands and options. Returns false if help was requested. Throws UsageError.
bool parseArguments(const Command& command, const Words& arguments, Context& context);

std::string usageOf(const Command& command);
std::string helpText(const Resolved& resolved);
// Returns the Markdown of docs/reference/cli.md.
std::string commandReference();

}  // namespace cli
