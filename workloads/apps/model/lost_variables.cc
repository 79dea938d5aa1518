#include "workloads/apps/model/lost_variables.h"

#include <re2/re2.h>

#include <algorithm>

#include "docker/project_search.h"
#include "workloads/apps/model/request.h"

namespace apps {

std::set<std::string> lostVariables(const std::string& stack, const Source& before,
                                    const Source& after, const std::vector<std::string>& warnings) {
  // Only this warning tells that a variable was needed and had no default.
  const RE2 unset(R"re(^The "(\w+)" variable is not set)re");
  std::set<std::string> names;
  for (const std::string& each : warnings) {
    if (std::string name; RE2::PartialMatch(each, unset, &name)) names.insert(std::move(name));
  }
  const auto isMissingDotEnv = [&after](const auto& file) {
    return ("/" + file.first).ends_with("/.env") && !after.files.contains(file.first);
  };
  if (!after.envFiles.named &&
      (before.envFiles.named || std::ranges::any_of(before.files, isMissingDotEnv))) {
    const docker::ProjectSearch now = docker::searchFiles(after.files, optionsOf(stack, after));
    for (const std::string& each : now.variables()) {
      if (!now.valueOf(each) && !before.environment.contains(each)) names.insert(each);
    }
  }
  if (names.empty()) return names;
  const docker::ProjectSearch search = docker::searchFiles(before.files, optionsOf(stack, before));
  std::erase_if(names, [&search](const std::string& each) {
    return search.valueOf(each).value_or("").empty();
  });
  return names;
}

std::string unsetVariablesHint(const std::string& stack, const Source& source) {
  const docker::ProjectSearch search = docker::searchFiles(source.files, optionsOf(stack, source));
  std::string names;
  for (const std::string& name : search.variables()) {
    const std::string reference = std::string("${").append(name).append("}");
    const auto usesIt = [&reference](const auto& file) {
      return (file.first.ends_with(".yaml") || file.first.ends_with(".yml")) &&
             file.second.contains(reference);
    };
    if (!search.valueOf(name) && std::ranges::any_of(source.files, usesIt))
      names.append(names.empty() ? "" : ", ").append(name);
  }
  return names.empty() ? "" : "; these variables are not set: " + names;
}

}  // namespace apps
