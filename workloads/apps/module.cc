#include "workloads/apps/module.h"

#include "workloads/apps/preview_routes.h"

namespace apps {
namespace {

ReportFailure failureReporter(base::Log& log, hooks::Module& hooks) {
  return [&log, &hooks](const std::string& stack, const std::string& error) {
    log.warn("failed to deploy a stack", {{"stack", stack}, {"reason", error}});
    hooks.runner.tell(
        hooks.watch.made("deploy-failed", "stack " + stack + " could not be deployed: " + error));
  };
}

// A refusal is reported once, and anything else is tried again at the next check.
base::Task<bool> deployWatchedImage(Planner& planner, ReportFailure report, std::string service,
                                    std::string image) {
  try {
    co_return co_await planner.updateImage(service, image);
  } catch (const base::ApiError& error) {
    if (error.status() >= 500) throw;
    report(planner.stackOf(service), "image " + image + ": " + error.what());
  }
  co_return true;
}

}  // namespace

Module::Module(catalog::Context& c, scheduler::Module& placement, overlay::Module& overlay,
               ingress::Module& ingress, orchestrator::Module& orchestrator,
               services::Module& services, hooks::Module& hooks, services::StackData& data,
               const StackSettings& settings, const std::string& stateDir)
    : site{c,
           {services.directory, services.access, services.events, services.edits,
            services.dataEdits, services.webhooks, services.fileDelivery, services.volumeHomes,
            services.tasks},
           {overlay.isOn, overlay.networks, overlay.service},
           ingress.balancer,
           orchestrator.localCreate.trust(),
           data},
      git(c.loop, services.directory, services.access),
      catalogs(c, git, stateDir),
      portProbes(c, services.directory, ingress.ports),
      stacks(site, portProbes),
      access(site, stacks),
      sources(stacks, git, catalogs),
      checks(site, stacks, placement.scheduler),
      copies(site, stacks, stateDir),
      delivery(site, stacks, access, copies),
      mounts(site, stacks, copies, delivery),
      builtImages(site, orchestrator),
      builder(c, git, builtImages, orchestrator.baseImages, overlay.previewBuilds, settings,
              stateDir),
      builds(c, stacks, builder),
      buildPlanner(site, stacks, git, builds, builtImages),
      planner(site, stacks, sources, checks, access, mounts, buildPlanner, settings.composeProgram),
      edits(site, stacks, access),
      previews(site, stacks, git, planner, builds, edits, failureReporter(c.log, hooks)),
      deployer(site, stacks, portProbes, edits, delivery, failureReporter(c.log, hooks)),
      gitSync(site, stacks, git, planner, builds, previews, access, failureReporter(c.log, hooks)) {
  addStackRoutes(*this);
  addPreviewRoutes(*this);
  services.imageWatch.setStacks(
      [this, report = failureReporter(c.log, hooks)](std::string service, std::string image) {
        return deployWatchedImage(planner, report, std::move(service), std::move(image));
      });
}

}  // namespace apps
