#include "workloads/apps/module.h"

namespace apps {
namespace {

ReportFailure failureReporter(base::Log& log, hooks::Module& hooks) {
  return [&log, &hooks](const std::string& stack, const std::string& error) {
    log.warn("failed to deploy a stack", {{"stack", stack}, {"reason", error}});
    hooks.runner.tell(
        hooks.watch.made("deploy-failed", "stack " + stack + " could not be deployed: " + error));
  };
}

}  // namespace

Module::Module(catalog::Context& c, scheduler::Module& placement, overlay::Module& overlay,
               ingress::Module& ingress, orchestrator::Module& orchestrator,
               services::Module& services, hooks::Module& hooks, const StackSettings& settings,
               const std::string& stateDir)
    : site{c,
           {services.directory, services.access, services.events, services.edits,
            services.dataEdits, services.webhooks, services.fileDelivery, services.volumeHomes,
            services.tasks},
           {overlay.isOn, overlay.networks, overlay.service},
           ingress.balancer,
           orchestrator.localCreate.trust()},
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
      planner(site, stacks, sources, checks, access, mounts, settings.composeProgram),
      edits(site, stacks, access),
      deployer(site, stacks, portProbes, edits, delivery, failureReporter(c.log, hooks)),
      gitSync(site, stacks, git, planner, access, failureReporter(c.log, hooks)) {
  addStackRoutes(*this);
}

}  // namespace apps
