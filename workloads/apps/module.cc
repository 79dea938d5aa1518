#include "workloads/apps/module.h"

namespace apps {

Module::Module(catalog::Context& c, scheduler::Module& placement, overlay::Module& overlay,
               ingress::Module& ingress, orchestrator::Module& orchestrator,
               services::Module& services, hooks::Module& hooks, const StackSettings& settings,
               const std::string& stateDir)
    : site{c, services, overlay, ingress.balancer, orchestrator.localCreate.trust()},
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
      deployer(site, stacks, portProbes, edits, delivery, hooks),
      gitSync(site, stacks, git, planner, access, hooks) {
  addStackRoutes(*this);
}

}  // namespace apps
