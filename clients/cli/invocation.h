#pragma once

// Splits the arguments with which the Docker CLI runs a plugin. Pure.

#include <string>
#include <string_view>
#include <vector>

namespace cli {

using Words = std::vector<std::string>;

// Whether the program was started as `docker-drover` or `drover`.
bool isCliName(std::string_view program);

struct Invocation {
  enum class Kind { command, metadata, completion };
  Kind kind = Kind::command;
  Words dockerFlags;  // the global flags before `drover`, such as --context NAME
  Words arguments;    // those after it
};

// `words` starts with the program's path.
Invocation parseInvocation(const Words& words);

}  // namespace cli
