#pragma once

// All that a droverd is made of between its listeners and its engine, wired: the one place where a
// part is added. main.cc puts listeners, settings and signals around it, the unit tests a fake
// engine behind it.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "base/setting.h"
#include "catalog/api_versions.h"
#include "catalog/claim_holders.h"
#include "catalog/container_index.h"
#include "catalog/locator.h"
#include "catalog/node_client.h"
#include "catalog/object_index.h"
#include "catalog/object_store.h"
#include "catalog/publisher.h"
#include "catalog/record_feed.h"
#include "cluster/agent/agent.h"
#include "cluster/agent/agent_metrics.h"
#include "dns/name_metrics.h"
#include "dns/name_service.h"
#include "dns/settings.h"
#include "docker/container_list_cache.h"
#include "docker/engine.h"
#include "docker/engine_state.h"
#include "health/health_events.h"
#include "health/health_metrics.h"
#include "health/local_health.h"
#include "health/observations.h"
#include "health/observer.h"
#include "hooks/runner.h"
#include "hooks/settings.h"
#include "hooks/watch.h"
#include "ingress/balance_metrics.h"
#include "ingress/balancer.h"
#include "ingress/ports/clients.h"
#include "ingress/ports/container_ports.h"
#include "ingress/ports/loopback_relay.h"
#include "ingress/ports/port_metrics.h"
#include "ingress/ports/port_service.h"
#include "ingress/tls/certificate_orders.h"
#include "ingress/tls/cluster_certificates.h"
#include "ingress/withdrawal.h"
#include "metadata/metadata_service.h"
#include "orchestrator/create/catch_up.h"
#include "orchestrator/create/container_create.h"
#include "orchestrator/create/local_create.h"
#include "orchestrator/failover/fencing.h"
#include "orchestrator/failover/healing.h"
#include "orchestrator/failover/lost_hosts.h"
#include "orchestrator/failover/recovery.h"
#include "orchestrator/global/global_containers.h"
#include "orchestrator/images/image_transfer.h"
#include "orchestrator/move/container_move.h"
#include "orchestrator/move/draining.h"
#include "orchestrator/move/rebalance_settings.h"
#include "orchestrator/move/rebalancing.h"
#include "orchestrator/move/relocation.h"
#include "orchestrator/move/successors.h"
#include "orchestrator/names/container_rename.h"
#include "orchestrator/names/name_claims.h"
#include "orchestrator/names/name_conflicts.h"
#include "overlay/datapath/container_sandboxes.h"
#include "overlay/datapath/data_path.h"
#include "overlay/datapath/network_metrics.h"
#include "overlay/model/network_directory.h"
#include "overlay/model/service_address.h"
#include "overlay/model/settings.h"
#include "overlay/network_addresses.h"
#include "overlay/network_parts.h"
#include "overlay/network_service.h"
#include "overlay/shown_networks.h"
#include "proxy/api/all_nodes.h"
#include "proxy/api/api.h"
#include "proxy/api/certificate_calls.h"
#include "proxy/api/routes.h"
#include "proxy/api/swarm_spec.h"
#include "proxy/http/metrics.h"
#include "scheduler/placement_settings.h"
#include "scheduler/scheduler.h"
#include "services/leader/autoscaler.h"
#include "services/leader/image_watch.h"
#include "services/leader/service_driver.h"
#include "services/leader/task_runner.h"
#include "services/leader/template_watch.h"
#include "services/leader/virtual_ips.h"
#include "services/node/file_delivery.h"
#include "services/node/file_keeper.h"
#include "services/node/local_restarts.h"
#include "services/node/service_ingress.h"
#include "services/node/sidekick_keeper.h"
#include "services/store/data_edits.h"
#include "services/store/image_update.h"
#include "services/store/node_events.h"
#include "services/store/service_directory.h"
#include "services/store/service_edits.h"
#include "services/store/service_events.h"
#include "services/store/swarm_networks.h"
#include "services/webhooks/webhooks.h"
#include "volumes/volume_claims.h"
#include "volumes/volume_conflicts.h"
#include "volumes/volume_move.h"

namespace proxy {

// What the parts can be told, each beside its code.
using PartSettings =
    base::SettingGroups<scheduler::PlacementSettings, orchestrator::RebalanceSettings,
                        orchestrator::HealingSettings, hooks::HookSettings,
                        overlay::NetworkSettings, dns::NameSettings, ingress::BalanceSettings>;

struct Parts {
  struct Options {
    std::string enginePath;  // its socket
    base::milliseconds connectTimeout{};
    size_t maxBodyBytes = 0;  // of bodies that have to be understood
    cluster::AgentOptions agent;
    bool swarmApi = true;  // clients see an active swarm
    std::string webhooks;  // where they come in, ADDRESS:PORT; may be empty
    PartSettings settings;
    diagnosis::Settings shownSettings;  // for doctor
    overlay::Kernel kernel = overlay::hostKernel();
    ingress::PortKernel portKernel = ingress::hostPortKernel();
    ingress::HaproxyControl haproxy = ingress::hostHaproxy();
    uint16_t namePort = overlay::nameServerPort.served;
    uint16_t metadataPort = overlay::metadataPort.served;
  };
  // What whoever listens does when this node enters or leaves a cluster.
  struct Hooks {
    std::function<void(const cluster::Endpoint& listen)> servePeers;
    std::function<void()> stopPeers;
    std::function<std::string()> load;  // of the host, as in /proc/loadavg; may be empty
  };

  // `loop` and `log` must outlive it.
  Parts(base::Loop& loop, const Options& options, Hooks hooks, base::Log& log)
      : metrics(routeNames, options.agent.droverVersion),
        engine(loop, options.enginePath, options.connectTimeout, base::HttpLimits()),
        state(loop, engine, log),
        lists(loop, engine, state, log, options.maxBodyBytes),
        local(engine, state, lists, metrics),
        nodeClient(local),
        agent(loop, options.agent, log),
        leadership(loop, agent, feed),
        runtime{loop, log, metrics, agent, feed, leadership},
        apiVersions(agent),
        claimHolders(index, objects, agent),
        locator(engine, agent, index, objects),
        store({runtime, engine, agent, agent, agent}),
        images(
            loop, engine, agent, agent, locator, log,
            [this] {
              publisher.imagesChanged();
              return publisher.published();
            },
            [this](cluster::Node source) { return catchUp.with({std::move(source)}); }),
        networks(store),
        dataPath({runtime, agent, index, networks, options.settings, options.agent.stateDir,
                  options.agent.gossipPort, options.kernel,
                  [this] { return networkAddresses.beingMade(); },
                  [this] { return containerSandboxes.all(); },
                  [this] { return agent.dataPathAddress(); }}),
        containerSandboxes({nodeClient, state, agent, networks, log,
                            [this] {
                              dataPath.changed();
                              nameService.answerLateJoiners(containerSandboxes.lateJoiners(),
                                                            containerSandboxes.resolvConfs());
                            },
                            options.settings.spanningNetworks}),
        networkAddresses({loop, agent, agent, index, networks}),
        networkParts({runtime, local, nodeClient, networks, networkAddresses, dataPath,
                      [this] { return nameService.substitutes(); },
                      [this] { return publisher.published(); }}),
        networkService({loop, nodeClient, agent, agent, store, objects, networks, networkParts,
                        dataPath, log, options.settings,
                        [this] { return agent.config().options; }}),
        nameService({runtime, index, networks, options.settings, options.settings.spanningNetworks,
                     options.namePort, options.kernel.putTable}),
        metadata({loop, agent, index, nameService, log, options.settings.spanningNetworks,
                  options.metadataPort}),
        ports({runtime, networks, dataPath, options.settings.spanningNetworks, options.portKernel}),
        loopbackRelay(loop, log),
        containerPorts({nodeClient, state, agent, index, agent, ports, log,
                        options.settings.spanningNetworks}),
        certificateOrders({runtime,
                           store,
                           {options.settings.acmeServer, options.settings.acmeEmail,
                            options.settings.acmeDnsHook, options.settings.acmeTlsAlpn},
                           options.agent.stateDir + "/acme",
                           [this](const std::set<std::string>& outdated) {
                             return balancer.withoutCertificate(outdated);
                           },
                           [this] { return withdrawal.tellAll(); }}),
        balancer({runtime, index, store, options.settings, options.agent.stateDir + "/balance",
                  options.settings.spanningNetworks, [this] { return dataPath.isSynced(); },
                  [this](const cluster::NodeId& node) { return ports.addressOf(node); },
                  [this](ingress::RoutedPorts routed) { ports.setRoutedPorts(std::move(routed)); },
                  [this] { return authority(); }, [this] { return certificateOrders.challenge(); },
                  [this] { return certificateOrders.thumbprint(); }, options.webhooks,
                  options.haproxy}),
        healthEvents(index),
        observer({loop, agent, agent, log,
                  [this](const cluster::NodeId& node) { return ports.addressOf(node); }}),
        localHealth({runtime, nodeClient, state, lists, agent, observations,
                     [this](const std::string& container, uint16_t port) {
                       return containerPorts.meshPortOf(container, port);
                     },
                     options.settings.spanningNetworks}),
        scheduler(loop, agent, agent, options.settings),
        names(loop, nodeClient, agent, agent, locator, index, scheduler, log),
        volumes(loop, nodeClient, agent, agent, agent, locator, objects, log),
        volumeMove(
            {nodeClient, agent, agent, agent, locator, index, objects, scheduler, volumes, log}),
        catchUp({loop, agent, agent, [this] { return publisher.published(); }, log,
                 [this] { return publisher.imagesPublished(); }}),
        placements(options.agent.stateDir + "/placements", index, log),
        localCreate(loop, engine, local, agent, agent, locator, scheduler, names, volumeMove,
                    networkParts, placements),
        creation(loop, engine, local, agent, agent, locator, index, scheduler, names, volumes,
                 volumeMove, localCreate, catchUp, images, networkParts, networkService, log),
        renames({nodeClient, agent, index, names}),
        globals({runtime, nodeClient, agent, index, locator, scheduler, names, creation, renames}),
        successors({runtime, store, index}),
        moves({loop, nodeClient, agent, agent, store, agent, index, locator, scheduler, names,
               creation, renames, successors, log,
               [this](cluster::NodeId asking, std::string request) {
                 return networkAddresses.lend(asking, std::move(request));
               }}),
        lostHosts(loop, agent, log),
        healing({runtime, nodeClient, agent, agent, store, index, locator, scheduler, names,
                 creation, moves, successors, lostHosts, options.settings, agent}),
        fencing({runtime, nodeClient, store, index, options.settings}),
        relocation({loop, agent, agent, agent, catchUp, index, locator, scheduler, moves, log}),
        rebalancing({runtime, nodeClient, agent, index, locator, scheduler, moves, relocation},
                    options.settings.rebalanceInterval),
        draining({runtime, agent, index, scheduler, moves, relocation, options.settings,
                  [this](const auto& container) { return volumeHomes.whyItStays(container); }}),
        recovery({runtime, nodeClient, agent, index, locator, relocation}),
        serviceDirectory(store),
        serviceEvents(serviceDirectory),
        nodeEvents({runtime, draining, serviceEvents, options.swarmApi}),
        swarmNetworks(
            {store, networks, serviceDirectory,
             options.swarmApi && options.settings.spanningNetworks,
             [this] { return agent.clustered() ? agent.config().createdAt : std::string(); }}),
        serviceEdits({agent, store, serviceDirectory, networks, swarmNetworks, log}),
        dataEdits(store, serviceEdits, serviceDirectory),
        taskFiles(runtime),
        fileDelivery(serviceDirectory, taskFiles, agent),
        volumeHomes({runtime, agent, store, objects, index, serviceDirectory}),
        tasks({loop, nodeClient, agent, agent, index, locator, serviceDirectory, networks,
               scheduler, creation, fileDelivery, volumeHomes, log,
               [this](const std::string& service) { serviceDriver.changed(service); },
               [this] { return defaultLogDriver(agent.config().options.spec); }}),
        serviceDriver({runtime, store, index, serviceDirectory, scheduler, lostHosts, tasks,
                       volumeHomes,
                       [this] { return taskHistoryLimit(agent.config().options.spec); }}),
        autoscaler({runtime, nodeClient, locator, serviceDirectory, serviceEdits}),
        serviceImages({loop, nodeClient, serviceDirectory, serviceEdits, log}),
        imageWatch({runtime, serviceDirectory, serviceImages}),
        webhooks({loop, store, serviceDirectory, serviceEdits, serviceImages, log}),
        virtualIps({runtime, serviceDirectory, serviceDriver, networks,
                    options.settings.spanningNetworks}),
        localRestarts({runtime, nodeClient, index, serviceDirectory, fileDelivery}),
        sidekicks({runtime, nodeClient, index, serviceDirectory}),
        templates({runtime, agent, index, serviceDirectory, serviceEdits}),
        hookRunner(loop, log, options.settings.hooks),
        hookWatch({runtime, state, store, index, hookRunner, options.agent.stateDir,
                   [this] { return certificateEnds(); }}),
        nameConflicts(loop, nodeClient, agent, index, log),
        volumeConflicts({runtime, agent, objects, index}),
        objectCalls(local, agent, index, locator, successors),
        allNodes(engine, local, lists, agent, agent, index, apiVersions, log, options.maxBodyBytes),
        containerListCalls(loop, engine, local, lists, agent, agent, agent, index, locator, log,
                           options.maxBodyBytes, options.settings.spanningNetworks),
        createCalls(loop, local, creation, localCreate, serviceDirectory, balancer,
                    options.maxBodyBytes,
                    options.settings.spanningNetworks && !options.settings.balanceEntries.empty()),
        renameCalls({local, index, names, objectCalls, agent}),
        globalCalls(
            {nodeClient, agent, index, locator, names, objectCalls, log, options.maxBodyBytes}),
        containerCalls({local, nodeClient, agent, index, locator, networks, observations, observer,
                        successors, names, scheduler, objectCalls, globalCalls, agent,
                        options.maxBodyBytes, options.settings.spanningNetworks}),
        imageCalls({engine, local, nodeClient, lists, agent, locator, images, creation, objectCalls,
                    allNodes, options.maxBodyBytes}),
        buildCalls({local, agent, locator, images, scheduler, objectCalls, log}),
        networkCalls({local, nodeClient, agent, index, locator, dataPath, networkParts,
                      networkService, nameService, objectCalls, allNodes, loop, serviceDirectory,
                      swarmNetworks, log, options.maxBodyBytes, options.settings.spanningNetworks}),
        volumeCalls(local, agent, agent, index, locator, volumes, objectCalls, allNodes,
                    options.maxBodyBytes),
        swarmApi(engine, local, agent, draining, log, options.swarmApi, options.maxBodyBytes),
        systemCalls({loop,       engine,    local,       agent,        index,
                     objects,    networks,  dataPath,    healthEvents, serviceEvents,
                     hookRunner, hookWatch, healing,     rebalancing,  balancer,
                     swarmApi,   allNodes,  apiVersions, locator,      log}),
        peerApi(agent, images, rebalancing, volumeMove, networkService, networkAddresses, ports,
                balancer, publisher, store, taskFiles, observer),
        clientCertificates(agent),
        balanceCalls({local, nodeClient, locator, store, creation, withdrawal, balancer}),
        certificateCalls(local, store, balancer, certificateOrders),
        serviceCalls({loop, local, nodeClient, agent, index, locator, networks, serviceDirectory,
                      serviceEdits, draining, balancer, log}),
        dataCalls(local, serviceDirectory, dataEdits),
        webhookCalls(local, serviceDirectory, webhooks),
        joinTokenCalls(local, agent, store),
        pruneCalls({local, nodeClient, agent, agent, index, allNodes, log, options.maxBodyBytes}),
        doctorCalls(local, {loop, engine, agent, networks, dataPath, balancer, serviceDirectory,
                            volumeHomes, options.agent, options.kernel, options.shownSettings}),
        whyCalls({loop, local, nodeClient, agent, index, locator, scheduler, placements,
                  serviceDirectory, tasks, balancer, containerCalls}),
        logCalls({loop, nodeClient, locator, log}, local, agent, agent, index),
        api(agent, agent, local, apiVersions,
            {{balanceCalls,   buildCalls,         certificateCalls, clientCertificates,
              containerCalls, containerListCalls, createCalls,      dataCalls,
              doctorCalls,    globalCalls,        imageCalls,       joinTokenCalls,
              local,          logCalls,           networkCalls,     objectCalls,
              peerApi,        pruneCalls,         renameCalls,      serviceCalls,
              swarmApi,       systemCalls,        volumeCalls,      webhookCalls,
              whyCalls}}),
        publisher(runtime, engine, state, lists, agent, agent, index, objects.tags(),
                  {[this] { scheduler.published(); },
                   [this](const std::string& name, const std::string& image) {
                     return images.takeFetched(name, image);
                   },
                   std::move(hooks.load)}),
        withdrawal({loop, nodeClient, agent, agent, index, publisher, [this] { return settled(); },
                    ingress::clientsOf,
                    [this](const std::string& container) {
                      return balancer.serves(container) || ports.serves(container);
                    },
                    log}) {
    for (auto [name, level] : {std::pair{"warn", base::Level::warn}, {"error", base::Level::error}})
      metrics.counter("drover_log_lines_total", "Log lines by level.",
                      [&log, level = level] { return static_cast<double>(log.lines(level)); },
                      {{"level", name}});
    cluster::addMetrics(agent, metrics);
    feed.onMembership({std::move(hooks.servePeers), std::move(hooks.stopPeers)});
    // Who is told of records, in this order: first what is known of all nodes, then who acts on it.
    networks.follow(feed);
    index.follow(feed);
    objects.follow(feed);
    scheduler.follow(feed, index);
    nameConflicts.follow(feed);
    publisher.follow(feed);
    networkAddresses.follow(feed);
    containerSandboxes.follow(feed);
    dataPath.follow(feed);
    nameService.follow(feed);
    metadata.follow(feed);
    serviceDirectory.follow(feed);
    services::serveServices(serviceDirectory, ports, containerPorts, balancer);
    ports.follow(feed);
    if (options.settings.spanningNetworks) loopbackRelay.follow(feed);
    containerPorts.follow(feed);
    certificateOrders.follow(feed);
    certificateOrders.onChange([this] { balancer.changed(); });
    balancer.follow(feed);
    balancer.onReconciled([this] { certificateOrders.wantedChanged(); });
    balancer.onExpiring([this](const auto& one) { nodeEvents.expiring(one.name, one.until); });
    auto meshPortsChanged = [this](const auto&...) { localHealth.meshPortsChanged(); };
    feed.on(ingress::reachKind, {meshPortsChanged, meshPortsChanged});
    localCreate.onPublished(
        [this](std::string container, std::vector<catalog::HostPort> published) {
          return balancer.leavePorts(std::move(container), std::move(published));
        });
    observations.follow(feed);
    healthEvents.follow(feed);
    observer.follow(feed);
    localHealth.follow(feed);
    if (options.swarmApi)
      dataPath.onWay([this](const cluster::Node& node, const char* before, const char* now) {
        nodeEvents.reached(node, before, now);
      });
    overlay::addMetrics(dataPath, networks, metrics);
    dns::addMetrics(nameService, metrics);
    ingress::addMetrics(ports, metrics);
    ingress::addMetrics(balancer, metrics);
    health::addMetrics(observer, metrics);
    if (options.settings.spanningNetworks)
      local.beforeStops(
          [this](std::string container) { return withdrawal.withdraw(std::move(container)); });
    lists.onListed([this](std::string& entry) { overlay::showNetworkIds(entry, networks); });
  }
  ~Parts() { feed.close(); }

  // Follows the engine, and enters the cluster that this node was in; for as long as it runs.
  base::Task<> run() {
    agent.lookUpClaims([this](const std::string& claim) { return claimHolders.find(claim); });
    agent.answerFreshness([this](const std::string& target, const std::string& tag) {
      return local.isStill(target, tag);
    });
    agent.begin(feed);
    return state.run();
  }

  // Waits until what is known now of who answers for whom is so on this host.
  base::Task<> settled() {
    co_await balancer.settled();
    co_await ports.settled();
  }
  ingress::Authority authority() const {
    const cluster::ClusterConfig& config = agent.config();
    return {config.id, config.authorities.front(), config.authorityKey};
  }
  // When the certificates end that this host shows, by name; seconds since 1970.
  std::map<std::string, int64_t> certificateEnds() const {
    std::map<std::string, int64_t> ends;
    for (const ingress::Certificate& each : balancer.done().certificates.all)
      ends[each.name] = each.until;
    return ends;
  }

  // This host.
  std::vector<std::string_view> routeNames = proxy::routeNames();
  Metrics metrics;
  docker::Engine engine;
  docker::EngineState state;
  docker::ContainerListCache lists;
  LocalApi local;

  // The cluster, and what all nodes have.
  catalog::NodeClient nodeClient;
  cluster::Agent agent;
  catalog::RecordFeed feed;
  catalog::Leadership leadership;
  catalog::Runtime runtime;
  catalog::ContainerIndex index;
  catalog::ObjectIndex objects;
  catalog::ApiVersions apiVersions;
  catalog::ClaimHolders claimHolders;
  catalog::Locator locator;
  catalog::ObjectStore store;

  // What makes and keeps containers.
  orchestrator::ImageTransfer images;
  overlay::NetworkDirectory networks;
  overlay::DataPath dataPath;
  overlay::ContainerSandboxes containerSandboxes;
  overlay::NetworkAddresses networkAddresses;
  overlay::NetworkParts networkParts;
  overlay::NetworkService networkService;
  dns::NameService nameService;
  metadata::MetadataService metadata;
  ingress::PortService ports;
  ingress::LoopbackRelay loopbackRelay;
  ingress::ContainerPorts containerPorts;
  ingress::CertificateOrders certificateOrders;
  ingress::Balancer balancer;
  health::Observations observations;
  health::HealthEvents healthEvents;
  health::Observer observer;
  health::LocalHealth localHealth;
  scheduler::Scheduler scheduler;
  orchestrator::NameClaims names;
  volumes::VolumeClaims volumes;
  volumes::VolumeMove volumeMove;
  orchestrator::CatchUp catchUp;
  orchestrator::PlacementLog placements;
  orchestrator::LocalCreate localCreate;
  orchestrator::ContainerCreate creation;
  orchestrator::ContainerRename renames;
  orchestrator::GlobalContainers globals;
  orchestrator::Successors successors;
  orchestrator::ContainerMove moves;
  orchestrator::LostHosts lostHosts;
  orchestrator::Healing healing;
  orchestrator::Fencing fencing;
  orchestrator::Relocation relocation;
  orchestrator::Rebalancing rebalancing;
  orchestrator::Draining draining;
  orchestrator::Recovery recovery;

  // Services: what there is of them, and who keeps them.
  services::ServiceDirectory serviceDirectory;
  services::ServiceEvents serviceEvents;
  services::NodeEvents nodeEvents;
  services::SwarmNetworks swarmNetworks;
  services::ServiceEdits serviceEdits;
  services::DataEdits dataEdits;
  services::FileKeeper taskFiles;
  services::FileDelivery fileDelivery;
  services::VolumeHomes volumeHomes;
  services::TaskRunner tasks;
  services::ServiceDriver serviceDriver;
  services::Autoscaler autoscaler;
  services::ImageUpdate serviceImages;
  services::ImageWatch imageWatch;
  services::Webhooks webhooks;
  services::VirtualIps virtualIps;
  services::LocalRestarts localRestarts;
  services::SidekickKeeper sidekicks;
  services::TemplateWatch templates;

  // What people are told of.
  hooks::Runner hookRunner;
  hooks::Watch hookWatch;
  orchestrator::NameConflicts nameConflicts;
  volumes::VolumeConflicts volumeConflicts;

  // Handlers of requests.
  ObjectCalls objectCalls;
  AllNodes allNodes;
  ContainerListCalls containerListCalls;
  CreateCalls createCalls;
  RenameCalls renameCalls;
  GlobalCalls globalCalls;
  ContainerCalls containerCalls;
  ImageCalls imageCalls;
  BuildCalls buildCalls;
  NetworkCalls networkCalls;
  VolumeCalls volumeCalls;
  SwarmApi swarmApi;
  SystemCalls systemCalls;
  PeerApi peerApi;
  ClientCertificates clientCertificates;
  BalanceCalls balanceCalls;
  CertificateCalls certificateCalls;
  ServiceCalls serviceCalls;
  DataCalls dataCalls;
  WebhookCalls webhookCalls;
  JoinTokenCalls joinTokenCalls;
  PruneCalls pruneCalls;
  DoctorCalls doctorCalls;
  WhyCalls whyCalls;
  LogCalls logCalls;
  Api api;

  // What this node tells the others.
  catalog::Publisher publisher;
  ingress::Withdrawal withdrawal;
};

}  // namespace proxy
