#include "proxy/api/module.h"

#include "proxy/api/join_token_calls.h"

namespace proxy {
namespace {

const catalog::ApiRoutes& withJoinTokens(catalog::Context& c) {
  addJoinTokenRoutes(c);
  return c.routes;
}

}  // namespace

ApiModule::ApiModule(Foundation& host, catalog::Context& c, scheduler::Module& placement,
                     volumes::Module& volumes, overlay::Module& overlay, ingress::Module& ingress,
                     health::Module& health, orchestrator::Module& orchestrator,
                     services::Module& services, bool swarmApi)
    : objects(host.local, c.nodes, c.index, c.locator, orchestrator.successors),
      allNodes(c.engine, host.local, c.lists, c.nodes, c.records, c.index, c.apiVersions, c.log,
               host.maxBodyBytes),
      containerLists(c.loop, c.engine, host.local, c.lists, c.nodes, c.agent, c.records, c.index,
                     c.locator, c.log, host.maxBodyBytes, overlay.isOn),
      creates(c.loop, host.local, orchestrator.creation, orchestrator.localCreate,
              services.directory, ingress.balancer, host.maxBodyBytes,
              ingress.balancer.hasEntries()),
      renames({host.local, c.index, orchestrator.names, objects, c.nodes}),
      globals({c.nodeClient, c.nodes, c.index, c.locator, orchestrator.names, objects, c.log,
               host.maxBodyBytes}),
      containers({host.local, c.nodeClient, c.nodes, c.index, c.locator, overlay.networks,
                  health.observations, health.observer, orchestrator.successors, orchestrator.names,
                  placement.scheduler, objects, globals, c.agent, host.maxBodyBytes, overlay.isOn}),
      images({c.engine, host.local, c.nodeClient, c.lists, c.nodes, c.locator, orchestrator.images,
              orchestrator.creation, objects, allNodes, host.maxBodyBytes}),
      builds({host.local, c.nodes, c.locator, orchestrator.images, placement.scheduler, objects,
              c.log}),
      networks({host.local, c.nodeClient, c.nodes, c.index, c.locator, overlay.localNetworks,
                overlay.service, objects, allNodes, c.loop, services.directory,
                services.swarmNetworks, c.log, host.maxBodyBytes, overlay.isOn}),
      volumeCalls(host.local, c.nodes, c.records, c.index, c.locator, volumes.claims, objects,
                  allNodes, host.maxBodyBytes),
      swarm(c.engine, host.local, c.agent, orchestrator.draining, c.log, swarmApi,
            host.maxBodyBytes),
      system({c.loop, c.engine, host.local, c.agent, c.index, c.objects, overlay.networks,
              health.events, services.events, orchestrator.rebalancing, c.warnings, swarm, allNodes,
              c.apiVersions, c.locator, c.log}),
      peers(c.agent),
      clientCertificates(c.agent),
      clones({host.local, c.nodeClient, c.locator, c.store, orchestrator.creation, ingress}),
      serviceCalls({c.loop, host.local, c.nodeClient, c.nodes, c.index, c.locator, overlay.networks,
                    services.directory, services.edits, orchestrator.draining, ingress.balancer,
                    c.log}),
      data(host.local, services.directory, services.dataEdits),
      prunes({host.local, c.nodeClient, c.nodes, c.agent, c.index, allNodes, c.log,
              host.maxBodyBytes}),
      why({c.loop, host.local, c.nodeClient, c.nodes, c.index, c.locator, placement.scheduler,
           orchestrator.placements, services.directory, services.tasks, ingress.balancer,
           containers}),
      logs({c.loop, c.nodeClient, c.locator, c.log}, host.local, c.nodes, c.records, c.index),
      api(c.nodes, c.causality, host.local, c.apiVersions,
          {{clones,  builds,  clientCertificates, containers, containerLists, creates,     data,
            globals, images,  host.local,         logs,       networks,       objects,     peers,
            prunes,  renames, serviceCalls,       swarm,      system,         volumeCalls, why}},
          withJoinTokens(c)) {
  for (const Route& route : api.routes()) host.metrics.addRoute(route.pattern);
  c.agent.answerFreshness(std::bind_front(&LocalApi::isStill, &host.local));
}

}  // namespace proxy
