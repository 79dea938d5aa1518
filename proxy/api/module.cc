#include "proxy/api/module.h"

#include "proxy/api/network_events.h"

#include "proxy/api/api_description.h"
#include "proxy/api/grant_routes.h"
#include "proxy/api/join_token_calls.h"
#include "proxy/api/recreate_route.h"

namespace proxy {
namespace {

const catalog::ApiRoutes& withOwnRoutes(catalog::Context& c, auth::Site& access,
                                        CreateCalls& creates, rollouts::ContainerEdits& edits) {
  addRecreateRoute(c.routes, creates, edits);
  addJoinTokenRoutes(c);
  addGrantRoutes(access);
  addApiDescription(c.routes);
  return c.routes;
}

}  // namespace

ApiModule::ApiModule(Foundation& host, catalog::Context& c, auth::Module& auth, audit::Log& audit,
                     scheduler::Module& placement, volumes::Module& volumes,
                     overlay::Module& overlay, ingress::Module& ingress, health::Module& health,
                     policy::Gate& policyGate, orchestrator::Module& orchestrator,
                     services::Module& services, storage::Module& storage,
                     rollouts::Module& rollouts, const cleanup::NeededImages& neededImages,
                     logs::Store& logStore, bool swarmApi)
    : shared{c,         c.engine, host.local, c.lists,           c.nodeClient,
             c.records, c.index,  c.locator,  host.maxBodyBytes, c.restrictions},
      objects({shared, orchestrator.successors}),
      allNodes({shared, c.apiVersions}),
      containerLists({shared, c.agent, overlay.hostNetworks, overlay.isOn}),
      stops(c.loop),
      creates({shared, orchestrator.creation, orchestrator.localCreate, services.directory,
               services.access, ingress.balancer, ingress.balancer.hasEntries(), stops,
               overlay.isOn, overlay.networks, overlay.hostNetworks, policyGate}),
      renames({shared, orchestrator.names, objects}),
      rolloutCalls({shared, orchestrator.names, orchestrator.successors, rollouts.rollouts}),
      globals({shared, orchestrator.names, objects, stops, services.directory, rolloutCalls}),
      containers({shared, overlay.networks, health.observations, health.observer,
                  orchestrator.successors, orchestrator.names, placement.scheduler, objects,
                  globals, rolloutCalls, overlay.isOn, storage.site}),
      images({shared, orchestrator.images, orchestrator.creation, objects, allNodes,
              orchestrator.adminImages, c.causality, c.publisher}),
      builds({shared, orchestrator.baseImages, placement.scheduler, objects,
              orchestrator.adminImages}),
      networks({shared, overlay.localNetworks, overlay.service, objects, allNodes,
                services.directory, services.swarmNetworks, storage.site, overlay.isOn}),
      volumeCalls({shared, volumes.claims, objects, allNodes, storage.site, storage.requests}),
      swarm({shared, c.agent, orchestrator.draining, swarmApi, storage.site}),
      system({shared, c.agent, c.objects, overlay.networks, overlay.hostNetworks, health.events,
              services.events, orchestrator.rebalancing, c.warnings, swarm, allNodes,
              c.apiVersions}),
      peers(c.agent),
      clientCertificates(c.agent),
      clones({shared, c.store, orchestrator.creation, ingress, services.access}),
      keptLogs(c, logStore),
      serviceCalls({shared, overlay.networks, services.directory, services.edits,
                    orchestrator.draining, ingress.balancer, orchestrator.localCreate.trust(),
                    keptLogs}),
      data(host.local, services.directory, services.dataEdits, services.access),
      prunes({shared, allNodes, services.directory, neededImages, storage.site}),
      why({shared, placement.scheduler, orchestrator.placements, services.directory, services.tasks,
           ingress.balancer, containers}),
      logs(shared, keptLogs),
      snapshots(shared, storage.requests),
      guard(c, overlay, orchestrator, services, storage.site.volumes, host.maxBodyBytes, swarmApi),
      accessControl({c, auth, audit, host.local, guard}),
      api(c.view, c.causality, host.local, c.apiVersions,
          {{accessControl, clones,         builds,     clientCertificates,
            containers,    containerLists, creates,    data,
            globals,       images,         host.local, logs,
            networks,      objects,        peers,      prunes,
            renames,       serviceCalls,   snapshots,  swarm,
            system,        volumeCalls,    why}},
          withOwnRoutes(c, auth.site, creates, rollouts.edits)) {
  for (const Route& route : api.routes()) host.metrics.addRoute(route.pattern);
  reportNetworkEvents(overlay.networks, c.nodes, services.events);
  c.agent.answerFreshness(std::bind_front(&LocalApi::isStill, &host.local));
}

}  // namespace proxy
