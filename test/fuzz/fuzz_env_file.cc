// Any bytes as a .env file. Hiding an assignment changes neither the lines nor the other variables.

#include "docker/compose_variables.h"
#include "test/fuzz/feed.h"

#include <algorithm>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  const docker::Variables shell{{"A", "shell"}};
  auto lookup = [&shell](const std::string& name) { return docker::findVariable(shell, name); };
  const std::string hidden = docker::hideAssignments(text, shell);
  docker::Variables before, after;
  const bool isValid = docker::readEnvFile(text, lookup, before).ok();
  fuzz::require(std::ranges::count(hidden, '\n') == std::ranges::count(text, '\n'));
  if (text.contains("_overridden_")) return 0;
  fuzz::require(docker::readEnvFile(hidden, lookup, after).ok() == isValid);
  before.erase("A");
  after.erase("_overridden_A");
  fuzz::require(before == after);
  return 0;
}
