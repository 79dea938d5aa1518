#include "workloads/services/spec/shared_directory.h"

#include <map>

#include "docker/mount_source.h"
#include "workloads/services/spec/mount_options.h"

namespace services {
namespace {

// A value is true if the service can write to the directory.
std::map<std::string, bool> hostDirectoriesOf(const std::string& text) {
  std::map<std::string, bool> directories;
  if (text.find("bind") == std::string::npos) return directories;
  const rapidjson::Document spec = base::parseJson(text);
  if (base::child(part(spec, "Mode"), "Global").IsObject()) return directories;
  for (const rapidjson::Value& mount :
       base::elements(part(part(spec, "TaskTemplate"), "ContainerSpec"), "Mounts")) {
    const std::string source = docker::cleanSource(hostPathOf(mount));
    if (source.starts_with('/') && docker::isDataSource(source) && !docker::isSystemPath(source))
      directories[source] |= !base::isTrue(mount, "ReadOnly");
  }
  return directories;
}

}  // namespace

std::string sharedDirectory(const std::string& spec, const std::string& other) {
  const std::map<std::string, bool> own = hostDirectoriesOf(spec);
  if (own.empty()) return {};
  for (const auto& [theirs, isWrittenThere] : hostDirectoriesOf(other)) {
    for (const auto& [path, isWrittenHere] : own) {
      if ((isWrittenHere || isWrittenThere) &&
          (docker::isWithin(path, theirs) || docker::isWithin(theirs, path)))
        return path;
    }
  }
  return {};
}

}  // namespace services
