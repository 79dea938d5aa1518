#pragma once

// A file of answers to a template's questions: KEY=VALUE lines as in a .env file, but without the
// substitution of variables. Pure.

#include <map>
#include <string>
#include <string_view>

namespace cli {

using Answers = std::map<std::string, std::string>;

// Accepts comments, "export", spaces around "=", and any line end. A value in
// quotes may span lines, and double quotes allow \n, \r, \t, \xHH, \" and \\. Throws
// std::runtime_error with the number of the line, but not its text.
Answers parseAnswersFile(std::string_view text);
// Returns text that parseAnswersFile() reads back, with one line for each answer.
std::string formatAnswersFile(const Answers& answers);

}  // namespace cli
