#pragma once

// Recreates a container with a user's changes. The leader does this as a move to the container's
// own node: the old container stops, and starts again if the new one does not become ready.

#include <string>

#include "clients/api/containers.h"
#include "workloads/rollouts/replacement.h"

namespace rollouts {

class ContainerEdits {
 public:
  // All must outlive it.
  ContainerEdits(catalog::Context& c, orchestrator::Module& orchestrator, Replacement& replacement);

  struct Edit {
    std::string container, spec;
    std::string imageId = {};  // empty if the spec's image is to be looked up
    bool pulls = false;
    api::Texts warnings = {};  // for the client; the leader does not get them
    void fields(base::Fields& f) {
      f("Container", container)("Spec", spec)("ImageID", imageId)("Pull", pulls);
    }
  };

  // Both throw base::ApiError.

  // Changes nothing. `container` is a name or an ID.
  base::Task<Edit> prepare(std::string container, api::ContainerChanges request);
  // Returns the ID of the new container. The edit continues if the caller is canceled.
  base::Task<std::string> apply(Edit edit);

 private:
  struct Outcome {
    base::Status status;
    std::string id;
    std::string log;  // of a new container that has failed; it can contain secrets
    bool hasEnded = false;
    base::Event ended;
  };

  const catalog::ContainerIndex::Entry& requireEditable(const std::string& id) const;
  base::Task<bool> becomesProtected(std::string spec, std::string edited);
  base::Task<std::string> servePeer(std::string body);
  base::Task<std::string> applyHere(Edit edit);
  base::Task<> drive(Edit edit, std::shared_ptr<Outcome> outcome);
  base::Task<base::Status> awaitReady(cluster::Node node, Predecessor predecessor,
                                      std::string successor, Outcome& outcome);
  base::Task<> replace(Edit edit, Outcome& outcome);

  catalog::Context& c_;
  orchestrator::Module& orchestrator_;
  Replacement& replacement_;
  catalog::Controller controller_;
};

// Returns the container that is about to replace this one on the same node, or null.
const catalog::ContainerIndex::Entry* successorOf(const catalog::ContainerIndex& index,
                                                  const catalog::ContainerIndex::Entry& container);

}  // namespace rollouts
