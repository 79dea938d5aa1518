#include "clients/cli/installer.h"

#include <algorithm>

#include "base/base64.h"
#include "base/json.h"

// See contrib/cmake/installer.cmake.
extern "C" const char droverInstaller[], droverInstallerGzip[];
extern "C" const size_t droverInstallerGzipSize;

namespace cli {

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
    return std::isalnum(static_cast<uint8_t>(each)) || std::string_view("._-@:[]").contains(each);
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
         droverInstaller +
         "END_OF_INSTALLER\nsh \"$directory/install.sh\" --token-file \"$directory/token\" " +
         shellCommand(arguments) + " </dev/null\n";
}

// Providers limit user data, some to 16 KiB, so the installer is compressed. A JSON list is also
// YAML, and cloud-init quotes each of its elements for the shell.
std::string joinUserData(Words arguments, const std::string& token) {
  arguments.insert(arguments.begin(),
                   {"sh", "/run/drover-install.sh", "--token-file", "/run/drover-token"});
  base::JsonWriter command;
  command.list();
  for (const std::string& each : arguments) command.value(std::string_view(each));
  return "#cloud-config\nruncmd:\n- " + command.endList().text() +
         "\n- [rm, /run/drover-token]\n"
         "write_files:\n- path: /run/drover-token\n  permissions: '0600'\n  content: " +
         base::JsonWriter().value(std::string_view(token)).text() +
         "\n- path: /run/drover-install.sh\n  encoding: gz+b64\n  content: " +
         base::toBase64({droverInstallerGzip, droverInstallerGzipSize}) + "\n";
}

}  // namespace cli
