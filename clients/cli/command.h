#pragma once

// The description of a command. Parsing, help, completion and the reference all read it.

#include <iosfwd>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "clients/cli/client.h"
#include "clients/cli/errors.h"

namespace cli {

struct Option {
  std::string_view names;  // "-f,--follow"
  std::string_view value;  // its placeholder, such as "FILE"; empty for a switch
  std::string_view help;
  bool repeats = false;

  // Returns "follow".
  std::string name() const { return std::string(names.substr(names.find("--") + 2)); }
};

// What a command gets to work with.
struct Context {
  Client& client;
  std::ostream& out;  // data
  std::ostream& err;  // progress and warnings
  bool usesColor = false;
  Words operands = {};
  std::map<std::string, Words> options = {};  // those that were given, by name

  bool has(const std::string& option) const { return options.contains(option); }
  std::string value(const std::string& option, const std::string& otherwise = {}) const {
    return has(option) ? options.at(option).back() : otherwise;
  }
  Words values(const std::string& option) const {
    return has(option) ? options.at(option) : Words();
  }
};

struct Command {
  std::string_view path;  // "cert add"
  // "OLD NEW", "[NODE...]" or "-- ARG...". It sets the number of operands and their completion.
  // After "--", everything is passed on unparsed.
  std::string_view operands;
  std::string_view help;
  std::vector<Option> options;
  int (*run)(Context& context);  // returns the exit status
};
using Commands = std::vector<Command>;

struct Group {
  std::string_view path, help;
};

// Returns the command `stack rm` under this path.
Command stackRemoval(std::string_view path, std::string_view help);

// Each file of commands provides one of these.
Commands diagnosisCommands();
Commands logCommands();
Commands nodeCommands();
Commands passthroughCommands();
Commands placementCommands();
Commands routingCommands();
Commands cloneCommands();
Commands webhookCommands();
Commands volumeCommands();
Commands backupCommands();
Commands jobCommands();
Commands configCommands();
Commands cronCommands();
Commands policyCommands();
Commands topCommands();
Commands alertCommands();
Commands auditCommands();
Commands poolCommands();
Commands zoneCommands();
Commands uiCommands();
Commands stackCommands();
Commands buildCommands();
Commands previewCommands();
Commands cleanupCommands();
Commands catalogCommands();  // includes appCommands()
Commands appCommands();
Commands accessCommands();  // includes the following six
Commands userCommands();
Commands environmentCommands();
Commands memberCommands();
Commands credentialCommands();
Commands providerCommands();
Commands loginCommands();

const Commands& allCommands();
const std::vector<Group>& allGroups();

}  // namespace cli
