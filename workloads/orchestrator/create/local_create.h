#pragma once

// Creating a container by our own engine, once this node was chosen for it: see that it can be
// here, reserve what it needs, and hand it to the engine with what the cluster adds.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/http_client.h"
#include "base/loop.h"
#include "base/task.h"
#include "cluster/catalog/locator.h"
#include "cluster/causality.h"
#include "cluster/nodes.h"
#include "docker/engine.h"
#include "docker/heads.h"
#include "docker/local_engine.h"
#include "overlay/network_parts.h"
#include "workloads/orchestrator/create/create_order.h"
#include "workloads/orchestrator/create/placement_log.h"
#include "workloads/orchestrator/images/image_digests.h"
#include "workloads/orchestrator/images/image_trust.h"
#include "workloads/orchestrator/names/name_claims.h"
#include "workloads/scheduler/scheduler.h"
#include "workloads/volumes/volume_move.h"

namespace orchestrator {

// What came of trying a node.
struct CreateAttempt {
  // In place of a filter: the node, or its engine, cannot be reached, so it has heard of nothing.
  static constexpr std::string_view unreachable = "unreachable";

  // The node, or its engine, broke off, so the container may have been made all the same.
  static constexpr std::string_view brokenOff = "broken off";

  std::string refusedBy;  // the node's filter; the reply's body then says why
  base::HttpReply reply;

  void refuse(std::string_view by, const std::string& why) {
    refusedBy = by;
    reply.body = docker::errorBody(why);
  }
  bool isDone() const { return refusedBy.empty() && reply.status == 201; }
  // Of the container that was made.
  std::string id() const;
  // Why there is none.
  std::string why() const;
  // Whether that says nothing about what was asked for.
  bool isNodesFault() const {
    return refusedBy == unreachable || refusedBy == brokenOff || reply.status == 503;
  }
};

// The request as an engine gets it, or a droverd that hands it to one.
base::HttpCall createCall(const CreateOrder& order, std::string body);

// Serves droverd's API to containers that mount the engine's socket.
class SocketMounts {
 public:
  virtual ~SocketMounts() = default;
  // Replaces each such mount in `request`, and returns whether there was one.
  virtual bool substitute(docker::CreateRequest& request, const labels::Policy& policy) = 0;
};

// Knows the volumes that have a storage policy.
class VolumeProvider {
 public:
  virtual ~VolumeProvider() = default;
  // Checks the container's storage labels, and creates its shared volumes on this engine.
  virtual base::Task<base::Status> prepare(const CreateOrder& order) = 0;
  // The engine has created the container, and any of its volumes that were missing.
  virtual base::Task<> created(const CreateOrder& order) = 0;
  // Returns a warning about the container's storage labels, or an empty string.
  virtual std::string warningFor(const labels::Policy& container) const = 0;
};

class LocalCreate {
 public:
  // All must outlive it.
  LocalCreate(base::Loop& loop, docker::Engine& engine, docker::LocalEngine& local,
              const cluster::Nodes& nodes, cluster::Causality& causality, catalog::Locator& locator,
              scheduler::Scheduler& scheduler, NameClaims& names, volumes::VolumeMove& volumeMove,
              overlay::NetworkParts& networks, PlacementLog& placements, AdminImages& adminImages,
              const catalog::Restrictions& restrictions);

  // `order` must outlive the task. Throws StreamError if the engine breaks off.
  base::Task<CreateAttempt> create(const CreateOrder& order);
  ImageTrust& trust() { return trust_; }

  // `vacate` is awaited when a container was made that publishes ports, so that it can start.
  using Vacate =
      std::function<base::Task<>(std::string container, std::vector<catalog::HostPort> ports)>;
  void onPublished(Vacate vacate) { vacate_ = std::move(vacate); }
  // `mounts` must outlive every create.
  void setSocketMounts(SocketMounts& mounts) { socketMounts_ = &mounts; }
  void setVolumeProvider(VolumeProvider& provider) { volumeProvider_ = &provider; }
  std::string storageWarningFor(const labels::Policy& container) const {
    return volumeProvider_ ? volumeProvider_->warningFor(container) : "";
  }

 private:
  base::Task<> ownFactsKnown();
  base::Task<EngineRequest> engineRequest(const CreateOrder& order, EngineEdits edits);
  base::Task<base::HttpReply> byEngine(const CreateOrder& order, EngineEdits edits,
                                       ImageTrust::Choice trusted);
  base::Task<base::HttpReply> byCheckedImage(const CreateOrder& order, EngineRequest asked,
                                             ImageTrust::Choice trusted);
  base::Task<base::HttpReply> byEngineOnAll(const CreateOrder& order, EngineRequest asked);
  base::Task<base::HttpReply> connect(std::string container, std::string network,
                                      std::string endpoint);
  base::HttpReply refused(int status, const std::string& why) const;

  base::Loop& loop_;
  docker::LocalEngine& local_;
  const cluster::Nodes& nodes_;
  cluster::Causality& causality_;
  catalog::Locator& locator_;
  scheduler::Scheduler& scheduler_;
  NameClaims& names_;
  volumes::VolumeMove& volumeMove_;
  overlay::NetworkParts& networks_;
  PlacementLog& placements_;
  const catalog::Restrictions& restrictions_;
  ImageDigests digests_;
  ImageTrust trust_;
  Vacate vacate_;
  SocketMounts* socketMounts_ = nullptr;
  VolumeProvider* volumeProvider_ = nullptr;
  // As whom we knew what our engine has. Who joins another cluster gets a new id, and publishes
  // anew.
  std::optional<cluster::NodeId> factsKnownAs_;
};

}  // namespace orchestrator
