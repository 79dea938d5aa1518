#pragma once

// Volumes of one name on several nodes, as after a split or when they were made behind our back:
// nobody can say which one is meant, so nothing is done about them but to tell.

#include <set>
#include <string>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/object_index.h"
#include "cluster/records.h"

namespace volumes {

struct VolumeConflict {
  std::string name;
  std::vector<cluster::NodeId> nodes;
};

// As the records tell. Volumes that a driver shows on all nodes are one; of copies of a global
// container each has its own. Pure.
std::vector<VolumeConflict> volumeConflicts(const catalog::ObjectIndex& objects,
                                            const cluster::Records& records,
                                            const catalog::ContainerIndex& index);

// For `docker info`, one line a volume.
std::vector<std::string> volumeWarnings(const cluster::Nodes& nodes,
                                        const cluster::Records& records,
                                        const catalog::ObjectIndex& objects,
                                        const catalog::ContainerIndex& index);

// Returns the containers of that node that mount the volume.
std::vector<const catalog::ContainerIndex::Entry*> usersOn(const catalog::ContainerIndex& index,
                                                           const cluster::NodeId& node,
                                                           const std::string& volume);

// "one and two", by name.
std::string inWords(std::vector<std::string> nodes);

// Logs those of which this node has one.
class VolumeConflicts {
 public:
  // All must outlive it.
  struct Parts : catalog::Runtime {
    const cluster::Records& records;
    const catalog::ObjectIndex& objects;
    const catalog::ContainerIndex& index;
  };
  explicit VolumeConflicts(Parts parts);

 private:
  void reconcile();

  Parts parts_;
  std::set<std::string> told_;
  catalog::Controller controller_;
};

}  // namespace volumes
