#include "workloads/services/spec/shared_directory.h"

#include "docker/mount_source.h"
#include "workloads/services/spec/mount_options.h"

namespace services {
namespace {

bool runsOnEveryNode(const std::string& spec) {
  const rapidjson::Document json = base::parseJson(spec);
  return base::child(part(json, "Mode"), "Global").IsObject();
}

}  // namespace

std::map<std::string, bool> hostDirectoriesOf(const std::string& spec) {
  std::map<std::string, bool> directories;
  if (!spec.contains("bind")) return directories;
  const rapidjson::Document json = base::parseJson(spec);
  for (const rapidjson::Value& mount :
       base::elements(part(part(json, "TaskTemplate"), "ContainerSpec"), "Mounts")) {
    const std::string source = docker::cleanSource(hostPathOf(mount));
    if (source.starts_with('/') && docker::isDataSource(source) && !docker::isSystemPath(source))
      directories[source] |= !base::isTrue(mount, "ReadOnly");
  }
  return directories;
}

std::string sharedDirectory(const std::string& spec, const std::string& other) {
  const std::map<std::string, bool> own = hostDirectoriesOf(spec);
  if (own.empty()) return {};
  for (const auto& [theirs, isWrittenThere] : hostDirectoriesOf(other)) {
    for (const auto& [path, isWrittenHere] : own) {
      if ((isWrittenHere || isWrittenThere) &&
          (docker::isWithin(path, theirs) || docker::isWithin(theirs, path)))
        return runsOnEveryNode(spec) || runsOnEveryNode(other) ? "" : path;
    }
  }
  return {};
}

}  // namespace services
