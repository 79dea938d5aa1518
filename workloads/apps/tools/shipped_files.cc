#include "workloads/apps/tools/shipped_files.h"

extern "C" const char droverShippedFiles[];

namespace apps {

docker::Files shippedFiles(std::string_view prefix) {
  docker::Files files;
  for (const char* next = droverShippedFiles; *next != '\0';) {
    const std::string_view path(next), text(next + path.size() + 1);
    if (path.starts_with(prefix)) files.emplace(path.substr(prefix.size()), text);
    next = text.data() + text.size() + 1;
  }
  return files;
}

}  // namespace apps
