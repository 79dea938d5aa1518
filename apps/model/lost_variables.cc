#include "apps/model/lost_variables.h"

#include <re2/re2.h>

#include "apps/model/request.h"
#include "docker/project_search.h"

namespace apps {

std::set<std::string> lostVariables(const std::string& stack, const Source& before,
                                    const std::vector<std::string>& warnings) {
  // Only this warning tells that a variable was needed and had no default.
  const RE2 unset(R"re(^The "(\w+)" variable is not set)re");
  std::set<std::string> names;
  for (const std::string& each : warnings) {
    if (std::string name; RE2::PartialMatch(each, unset, &name)) names.insert(std::move(name));
  }
  if (names.empty()) return names;
  const docker::ProjectSearch search = docker::searchFiles(before.files, optionsOf(stack, before));
  std::erase_if(names, [&search](const std::string& each) {
    return search.valueOf(each).value_or("").empty();
  });
  return names;
}

}  // namespace apps
