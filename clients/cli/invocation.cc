#include "clients/cli/invocation.h"

#include <algorithm>

namespace cli {
namespace {

// The value of such a flag may itself be "drover", as in --context drover.
constexpr std::string_view dockerFlagsWithValue[] = {
    "--config",    "--context", "-c",          "--host",    "-H",
    "--log-level", "-l",        "--tlscacert", "--tlscert", "--tlskey"};

std::string_view baseName(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

}  // namespace

bool isCliName(std::string_view program) {
  return baseName(program) == "docker-drover" || baseName(program) == "drover";
}

Invocation parseInvocation(const Words& words) {
  Invocation invocation;
  if (words.empty()) return invocation;
  auto next = words.begin() + 1;
  if (next != words.end() && *next == "docker-cli-plugin-metadata") {
    invocation.kind = Invocation::Kind::metadata;
    return invocation;
  }
  if (next != words.end() && next->starts_with("__complete")) {
    invocation.kind = Invocation::Kind::completion;
    ++next;
  }
  if (baseName(words.front()) == "docker-drover") {
    auto name = next;
    while (name != words.end() && name->starts_with('-')) {
      const bool takesValue = std::ranges::contains(dockerFlagsWithValue, *name);
      name += takesValue && name + 1 != words.end() ? 2 : 1;
    }
    // For `docker help drover COMMAND`, the Docker CLI passes the words in that order.
    const bool isHelp = words.end() - name >= 2 && *name == "help" && name[1] == "drover";
    if (isHelp) invocation.arguments.emplace_back("help");
    if (isHelp || (name != words.end() && *name == "drover")) {
      invocation.dockerFlags.assign(next, name);
      next = name + (isHelp ? 2 : 1);
    }
  }
  invocation.arguments.insert(invocation.arguments.end(), next, words.end());
  return invocation;
}

}  // namespace cli
