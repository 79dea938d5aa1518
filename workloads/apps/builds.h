#pragma once

// The builds of stacks from Git, as the node that deploys a commit sees them. It stores the build's
// object, chooses a builder, and waits for the result. A new build of a stack cancels its earlier
// ones. The leader ends the builds whose requester is lost, and erases old ones.

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "workloads/apps/builder.h"
#include "workloads/apps/stacks.h"

namespace apps {

class Builds {
 public:
  // All must outlive it.
  Builds(catalog::Context& c, const Stacks& stacks, Builder& builder);

  // Sets the job's ID. Throws base::ApiError: below 500 if the commit is at fault, and
  // buildCanceledStatus.
  base::Task<BuiltImageMap> run(BuildJob job);
  // Cancels the stack's running builds. `reason` completes "because".
  base::Task<> cancel(std::string stack, std::string reason);

  // The newest first.
  std::vector<StackBuild> of(const std::string& stack) const;
  std::optional<StackBuild> runningOf(const std::string& stack) const;
  // Throws base::ApiError.
  base::Task<api::BuildLog> readLog(std::string stack, std::string id, uint64_t offset);

  // Calls `listener` on the leader with the stack of a build whose requester was lost.
  void onInterrupted(std::function<void(const std::string& stack)> listener) {
    onInterrupted_ = std::move(listener);
  }
  // For `doctor`.
  std::vector<std::string> warnings() const;

 private:
  std::vector<cluster::Node> candidates(const BuildJob& job) const;
  base::Task<> assign(BuildJob job, std::string lostBuilder);
  // Returns the build when it has ended, or when its builder is lost.
  base::Task<StackBuild> awaitEnd(std::string id);
  base::Task<> end(std::string id, const char* state, int status, std::string error);
  base::Task<std::string> serveLog(const catalog::ApiRequest& request);
  base::Task<> endAbandoned();
  base::Task<> reconcile();

  catalog::Context& c_;
  const Stacks& stacks_;
  Builder& builder_;
  std::set<std::string> awaited_;  // the IDs of the builds that this node waits for
  std::function<void(const std::string&)> onInterrupted_;
  catalog::Controller controller_, sweeper_;
};

}  // namespace apps
