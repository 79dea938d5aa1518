#include "clients/cli/installer.h"

#include <algorithm>
#include <sstream>

#include "base/json.h"

extern "C" const char droverInstaller[];

namespace cli {
namespace {

// Providers limit user data, some to 16 KiB, so comments, indentation and the help are dropped,
// and so are the lines between "# BEGIN NAME" and "# END" for each name in `unused`.
std::string compactInstaller(const std::string& margin, const Words& unused) {
  std::istringstream lines(droverInstaller);
  std::string text;
  bool isHelp = false, isUnused = false;
  for (std::string line; std::getline(lines, line);) {
    line.erase(0, line.find_first_not_of(' '));
    isHelp = isHelp && line != "END";
    isUnused = isUnused ? line != "# END" : std::ranges::any_of(unused, [&line](const auto& each) {
      return line == "# BEGIN " + each;
    });
    if (!isHelp && !isUnused && !line.empty() && !line.starts_with('#'))
      text.append(margin).append(line).append("\n");
    isHelp = isHelp || line == "cat <<'END'";
  }
  return text;
}

}  // namespace

std::string_view installerScript() {
  return droverInstaller;
}

std::string shellQuoted(std::string_view word) {
  std::string quoted = "'";
  for (char each : word) quoted += each == '\'' ? std::string("'\\''") : std::string(1, each);
  return quoted + "'";
}

std::string shellCommand(const Words& words) {
  std::string command;
  for (const std::string& each : words)
    command.append(command.empty() ? "" : " ").append(shellQuoted(each));
  return command;
}

bool isSshDestination(std::string_view text) {
  if (text.starts_with("ssh://")) text.remove_prefix(6);
  auto isPlain = [](char each) {
    return std::isalnum(static_cast<uint8_t>(each)) ||
           std::string_view("._-@:[]").find(each) != std::string_view::npos;
  };
  const std::string_view host = text.substr(text.rfind('@') + 1);
  return !host.empty() && !text.starts_with('-') && !host.starts_with('-') &&
         std::ranges::all_of(text, isPlain);
}

std::string joinScript(const Words& arguments, const std::string& token) {
  return "#!/bin/sh\n# Joins this host to a drover cluster. Run it as root. It contains a join "
         "token.\n"
         "set -eu\ndirectory=$(mktemp -d)\ntrap 'rm -rf \"$directory\"' EXIT\n"
         "printf %s " +
         shellQuoted(token) +
         " >\"$directory/token\"\n"
         "cat >\"$directory/install.sh\" <<'END_OF_INSTALLER'\n" +
         compactInstaller("", {}) +
         "END_OF_INSTALLER\nsh \"$directory/install.sh\" --token-file \"$directory/token\" " +
         shellCommand(arguments) + " </dev/null\n";
}

// A JSON list is also YAML, and cloud-init quotes each of its elements for the shell.
std::string joinUserData(Words arguments, const std::string& token) {
  arguments.insert(arguments.begin(),
                   {"sh", "/run/drover-install.sh", "--token-file", "/run/drover-token"});
  const bool isContainer = std::ranges::count(arguments, "--container") > 0;
  Words unused{isContainer ? "package" : "image"};
  if (std::ranges::count(arguments, "--open-ports") == 0) unused.emplace_back("ports");
  base::JsonWriter command;
  command.list();
  for (const std::string& each : arguments) command.value(std::string_view(each));
  return "#cloud-config\nruncmd:\n- " + command.endList().text() +
         "\n- [rm, /run/drover-token]\n"
         "write_files:\n- path: /run/drover-token\n  permissions: '0600'\n  content: " +
         base::JsonWriter().value(std::string_view(token)).text() +
         "\n- path: /run/drover-install.sh\n  content: |\n" + compactInstaller("   ", unused);
}

}  // namespace cli
