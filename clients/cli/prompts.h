#pragma once

// Questions on stderr whose answers come from stdin. A password never comes from an argument.

#include <string>

#include "clients/cli/command.h"

namespace cli {

inline constexpr Option passwordStdinOption{"--password-stdin", "", "Read the password from stdin"};

bool hasTerminal();

// Both return one line, and throw at the end of the input. askHidden() turns off the echo.
std::string askLine(Context& context, const std::string& prompt);
std::string askHidden(Context& context, const std::string& prompt);

// Returns the next line of stdin with --password-stdin, and otherwise asks on the terminal. Throws
// if there is no terminal, or if the password is empty.
std::string readPassword(Context& context, const std::string& prompt);
// The same, but a password that is typed must be typed twice.
std::string readNewPassword(Context& context, const std::string& prompt);

}  // namespace cli
