#include "workloads/apps/model/working_directory.h"

#include <re2/re2.h>

#include "docker/compose_project.h"
#include "workloads/apps/model/json_edit.h"

namespace apps {

std::string withWorkingDirectory(std::string json, const std::string& marked,
                                 const docker::Variables& variables,
                                 std::vector<std::string>& warnings) {
  const std::string marker = RE2::QuoteMeta(marked);
  const std::string pathMember = R"re((?m)^(\s*"(?:source|file|path|context)": "))re";
  RE2::GlobalReplace(&json, pathMember + marker, R"(\1.)");
  if (!json.contains(marked)) return json;
  const auto given = variables.find(docker::clientDirectoryVariable);
  if (given == variables.end())
    warnings.emplace_back(
        "${PWD} is \".\" outside the paths of the project, because this deploy has no local "
        "directory; write the absolute path");
  const std::string directory = given == variables.end() ? "." : given->second;
  std::string text = jsonText(textValue(directory));
  // Compose doubles a dollar sign in its output, and RE2 reads a backslash in a replacement.
  RE2::GlobalReplace(&text, R"([$\\])", R"(\0\0)");
  RE2::GlobalReplace(&json, marker, text.substr(1, text.size() - 2));
  return json;
}

}  // namespace apps
