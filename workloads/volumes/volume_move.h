#pragma once

// A new volume goes where it is first needed: one that `docker volume create` made, and that no
// container has used yet, does not keep a container from a node. Whether it is unused its own node
// says, when it is asked to hand it on: no container has it, and there is nothing in it. A driver's
// options, and the label io.drover.node, keep a volume where it is.

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/locator.h"
#include "cluster/catalog/node_client.h"
#include "cluster/catalog/object_index.h"
#include "cluster/causality.h"
#include "cluster/records.h"
#include "labels/policy.h"
#include "workloads/scheduler/scheduler.h"
#include "workloads/volumes/volume_claims.h"

namespace volumes {

// The label of a volume that says on which node it is.
constexpr std::string_view volumeNodeLabel = "io.drover.node";

// Of an inspection: where the content of a volume is that may be moved as long as there is none.
// Nothing for others. Pure.
std::optional<std::string> movableContent(std::string_view inspection);

class VolumeMove {
 public:
  struct Parts : catalog::Runtime {
    catalog::NodeClient nodeClient;
    const cluster::Records& records;
    cluster::Causality& causality;
    catalog::Locator& locator;
    const catalog::ContainerIndex& index;
    const catalog::ObjectIndex& objects;
    scheduler::Scheduler& scheduler;
    VolumeClaims& claims;
  };
  // All must outlive it.
  explicit VolumeMove(Parts parts) : parts_(parts) {}

  // Of the volumes that a container is to have, those that may be unused, by the records.
  std::vector<std::string> unused(const labels::Policy& policy) const;
  // Has these brought there by the nodes that have them. The first that stays where it is after
  // all, if one does.
  base::Task<std::optional<std::string>> bring(std::vector<std::string> names, cluster::Node to);

  // While it lives, a container is being made here with these volumes, and none of them goes
  // elsewhere. The mover must outlive it.
  class Use {
   public:
    Use(VolumeMove& owner, std::vector<std::string> names);
    Use(const Use&) = delete;
    Use& operator=(const Use&) = delete;
    ~Use();

   private:
    VolumeMove& owner_;
    std::vector<std::string> names_;
  };
  // Nothing if one of them is on its way to another node.
  std::unique_ptr<Use> use(const std::vector<std::string>& names);

  // ---- what nodes ask of each other
  // {"name":...,"to":<id of a node>}: hands on one of ours. Throws ApiError.
  base::Task<> move(std::string request);
  // {"name":...,"labels":{...}}: makes here what another node handed on. Throws ApiError.
  base::Task<> take(std::string request);

 private:
  base::Task<base::Status> bringOne(std::string name, cluster::Node to);
  bool mayBeUnused(const std::string& name) const;
  base::Task<base::Status> handOn(std::string name, cluster::Node to);
  base::Task<base::Status> handOnUnused(std::string name, cluster::Node to);
  base::Task<base::Status> makeHere(std::string request);

  Parts parts_;
  std::set<std::string> moving_;
  std::multiset<std::string> used_;  // by containers that are being made here
};

}  // namespace volumes
