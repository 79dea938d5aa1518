#pragma once

// Builds the texts that run contrib/install.sh on a host. Pure.

#include <string>
#include <string_view>

#include "clients/cli/invocation.h"

namespace cli {

std::string_view installerScript();

// Returns the word in quotes for a POSIX shell.
std::string shellQuoted(std::string_view word);
std::string shellCommand(const Words& words);

// Whether ssh can take this [USER@]HOST or ssh://[USER@]HOST[:PORT] as nothing but a destination.
// ssh passes parts of it to a shell in ProxyCommand, so only a few characters are allowed.
bool isSshDestination(std::string_view text);

// Both run the installer with `arguments` and a token file. They contain the installer and the
// token, which never appears in the arguments of a process.
std::string joinScript(const Words& arguments, const std::string& token);
std::string joinUserData(Words arguments, const std::string& token);

}  // namespace cli
