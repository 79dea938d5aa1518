#include "workloads/apps/tools/cli_plugin.h"

#include <unistd.h>

#include "base/api_error.h"
#include "base/carried_program.h"

namespace apps {

std::optional<std::string> findCliPlugin(const std::string& name, std::string configured) {
  if (!configured.empty()) {
    if (::access(configured.c_str(), X_OK) == 0) return configured;
    throw base::ApiError(501,
                         "cannot run " + configured + "; check the setting " + name + "_program");
  }
  for (const char* directory :
       {"/usr/local/lib", "/usr/local/libexec", "/usr/lib", "/usr/libexec"}) {
    std::string path = std::string(directory) + "/docker/cli-plugins/docker-" + name;
    if (::access(path.c_str(), X_OK) == 0) return path;
  }
  return base::carriedProgram("docker-" + name);
}

}  // namespace apps
