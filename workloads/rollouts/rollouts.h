#pragma once

// Keeps the old container of `docker compose up` running until its successor is ready, and then
// switches the traffic. The node of the containers decides, by its engine's list, and needs no
// quorum. A restarted droverd continues from the containers' names.

#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/keyed_lock.h"
#include "workloads/orchestrator/module.h"
#include "workloads/rollouts/readiness.h"
#include "workloads/rollouts/slot.h"

namespace rollouts {

// Sends an event to the notification targets.
using Notify = std::function<void(std::string event, std::string text)>;

class Rollouts {
 public:
  // All must outlive it.
  Rollouts(catalog::Context& c, ingress::Module& ingress, orchestrator::Module& orchestrator,
           Notify notify);

  // Returns whether Compose's requests for this container may belong to a rollout.
  bool concerns(const catalog::ContainerIndex::Entry& container) const;

  // Compose is about to copy files into the container. Throws base::ApiError.
  base::Task<> noteUpload(labels::Labels own);

  // These ask the container's node, and throw base::ApiError.

  // Returns whether the request has been served, because the container has to keep running.
  base::Task<bool> defer(cluster::Node node, std::string container, Request request);
  // Keeps the engine from resolving the name of a successor that is about to be started.
  base::Task<> prepareStart(cluster::Node node, std::string container);
  // Waits until a container that was started has taken over from the retiring one, if there is any.
  base::Task<> awaitSwitch(cluster::Node node, std::string container);
  // Notes the open ports of a container, before an update stops it.
  base::Task<Predecessor> observe(cluster::Node node, std::string container);
  // For the image watch. The status is orchestrator::updateInterrupted after cancelUpdate().
  base::Task<> awaitReady(cluster::Node node, std::string container, Predecessor predecessor);
  // Removes the successor that the image watch has created for this container, so that a client
  // can act on it. The status is 409 if that successor is already taking over.
  base::Task<> cancelUpdate(cluster::Node node, std::string container);

 private:
  struct LockedSlot {
    base::KeyedLock::Guard lock;
    Slot members;
    labels::Identity identity;
  };
  enum class Outcome : uint8_t { takesOver, canceled };
  struct Step {
    std::string name, container;
    Predecessor predecessor = {};
    void fields(base::Fields& f) {
      f("Step", name)("Container", container);
      predecessor.fields(f);
    }
  };

  base::Task<bool> ask(cluster::Node node, Step step);
  base::Task<bool> serve(Step step);
  base::Task<std::string> servePeer(std::string body);
  base::Task<std::string> observeForPeer(std::string body);
  base::Task<LockedSlot> lockSlot(std::string container);
  base::Task<bool> deferHere(std::string container, Request request);
  base::Task<> prepareHere(std::string container);
  base::Task<> hideName(const SlotMember& member, bool hides);
  base::Task<> switchHere(std::string container);
  base::Task<> cancelHere(std::string container);
  base::Task<Readiness> checkUpdate(Step step);
  // Returns the first outcome that was proposed for this successor of the image watch.
  Outcome decide(const std::string& successor, Outcome proposed);
  void reconcile();
  base::Task<> drive(std::string retiring);
  // Takes the next step in the slot of this container. It is ready once none is retiring.
  base::Task<Readiness> advance(std::string container);
  base::Task<Readiness> giveUp(const SlotMember& retiring, const SlotMember& successor,
                               std::string cause);
  base::Task<Readiness> settleOrphan(const SlotMember& retiring, const labels::Identity& identity);
  base::Task<> endRetiring(const Slot& slot, Request request);

  catalog::Context& c_;
  ingress::Module& ingress_;
  orchestrator::Module& orchestrator_;
  const Notify notify_;
  base::KeyedLock locks_;
  std::set<std::string> driven_;  // IDs of retiring containers, and of those with a starting name
  // The IDs of successors whose stopped predecessor starts again if they fail.
  std::set<std::string> startedAlone_;
  struct Failure {
    std::string successor, cause, text;
    bool wasStopped = false;  // so its exit status does not tell the cause
  };
  std::map<std::string, Failure> failures_;  // by the ID of the retiring container
  std::map<std::string, std::pair<Outcome, base::Time>> outcomes_;  // see decide()
  catalog::Controller controller_;
};

}  // namespace rollouts
