#pragma once

// Finds what a deploy changes about the volumes of relative bind mounts. Pure.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "workloads/apps/model/specs.h"
#include "workloads/services/spec/task_files.h"

namespace apps {

// A path of a volume that a service sees now, and would not see after the deploy.
struct LostPath {
  std::string volume, path;
  std::string service, target;
  bool isHidden = false;  // by another mount; otherwise it is detached
  bool operator==(const LostPath&) const = default;
};
std::vector<LostPath> lostPaths(const std::string& stack, const StackSpecs& live,
                                const StackSpecs& wanted);

// A writable named volume or absolute bind mount whose place a relative bind mount's volume takes.
struct ReplacedSource {
  std::string service, target, source, volume;
};
std::vector<ReplacedSource> replacedSources(const std::string& stack, const StackSpecs& live,
                                            const StackSpecs& wanted);

// Returns how many users may write at, above or below the writable paths of this volume. The user
// of each image counts as another one.
size_t countWriters(const StackSpecs& specs, const services::DataVolume& volume);

// Returns the trees that are merged into each volume.
std::map<std::string, std::set<std::string>> volumeTreesIn(const StackSpecs& specs);
// Returns the names of all trees, of content and of volumes.
std::set<std::string> treesIn(const StackSpecs& specs);
std::set<std::string> treesInTemplate(std::string_view taskTemplate);

}  // namespace apps
