#pragma once

// Chooses the containers, volumes, networks and images that a prune removes, by the engine's rules,
// but without those that are locked. An engine cannot do that, because it combines several `label!`
// filters with AND. Pure.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "docker/filtered_query.h"

namespace proxy {

struct PruneRules {
  std::vector<std::string> required;  // "key" or "key=value"; an object must match all
  std::vector<std::string> excluded;  // an object that matches all of these stays
  int64_t until = INT64_MAX;          // seconds since 1970
  bool takesNamedVolumes = true;
  bool takesTaggedImages = false;
  std::string clusterId;
  std::set<std::string> keptImages;   // by ID
  std::set<std::string> keptVolumes;  // those of services, which may have no task right now
  std::set<std::string> keptTasks;    // by ID; their containers stay
};

// `kind` is "containers", "volumes", "networks" or "images". Fails for a filter that the engine
// rejects.
base::Result<PruneRules> pruneRules(const docker::FilteredQuery& query, std::string_view kind,
                                    std::string_view apiVersion, int64_t now);

struct Prunable {
  std::string id;     // of a container, or the name of a volume
  uint64_t size = 0;  // bytes
  bool operator==(const Prunable&) const = default;
};
// `list` is an engine's response to GET /containers/json?all=1&size=1.
std::vector<Prunable> prunableContainers(std::string_view list, const PruneRules& rules);
// `usage` is an engine's response to GET /system/df.
std::vector<Prunable> prunableVolumes(std::string_view usage, const PruneRules& rules);
struct PrunableImage : Prunable {
  std::vector<std::string> tags;
};
// `list` is an engine's response to GET /images/json?shared-size=1.
std::vector<PrunableImage> prunableImages(std::string_view list, const PruneRules& rules);
// Returns the names by ID. `list` is an engine's response to GET /networks, which does not show
// whether a network is in use. The node's parts of cluster networks are left out.
std::map<std::string, std::string> prunableNetworks(std::string_view list, const PruneRules& rules);

}  // namespace proxy
