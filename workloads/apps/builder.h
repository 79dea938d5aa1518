#pragma once

// Runs the builds from Git that this node has accepted, one at a time, and keeps their output. It
// writes the result into the build's object, and stops as soon as that says that the build has
// ended or belongs to another node.

#include <map>
#include <memory>
#include <string>

#include "base/semaphore.h"
#include "overlay/preview_builds.h"
#include "workloads/apps/built_images.h"
#include "workloads/apps/model/build.h"
#include "workloads/apps/settings.h"
#include "workloads/apps/tools/git.h"

namespace apps {

// Returns an empty session for a node that is down or gone.
NodeSession sessionOf(const cluster::Nodes& nodes, std::string_view node);
// Returns false if that node is down, or its droverd is known to have restarted.
bool isAlive(const cluster::Nodes& nodes, const NodeSession& process);

class Builder {
 public:
  static constexpr const char* route = "/drover/v1/builds";

  // All must outlive it.
  Builder(catalog::Context& c, Git& git, BuiltImages& images, orchestrator::BaseImages& baseImages,
          overlay::PreviewBuilds& previewBuilds, const StackSettings& settings,
          const std::string& stateDir);

  // Returns when the build has been queued. Throws base::ApiError if this node cannot build.
  base::Task<> accept(BuildJob job);
  base::Task<api::BuildLog> readLog(std::string id, uint64_t offset) const;

 private:
  struct Run {
    BuildJob job;
    BuildOutput output;
    base::Scope task;
  };
  base::Task<> requireRoom() const;
  base::Task<> execute(Run& run);
  base::Task<BuiltImageMap> build(Run& run);
  base::Task<> saveLog(std::string id, std::string text) const;
  base::Task<> reconcile();

  catalog::Context& c_;
  Git& git_;
  BuiltImages& images_;
  orchestrator::BaseImages& baseImages_;
  overlay::PreviewBuilds& previewBuilds_;
  const StackSettings& settings_;
  const std::string logDirectory_;
  base::Semaphore turns_{1};
  std::map<std::string, std::unique_ptr<Run>> runs_;  // by the build's ID
  catalog::Controller controller_;
};

}  // namespace apps
