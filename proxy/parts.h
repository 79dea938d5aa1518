#pragma once

// The modules of droverd, one for each folder, from the lowest layer up. A module subscribes to the
// record feed when it is built, so this is also the order in which listeners are called. main.cc
// adds listeners, settings and signals; the unit tests add a fake engine.

#include <string>
#include <utility>

#include "access/audit/module.h"
#include "access/auth/module.h"
#include "access/signin/module.h"
#include "cluster/catalog/rejoined_hosts.h"
#include "dns/metadata/module.h"
#include "dns/module.h"
#include "ingress/policy/module.h"
#include "operations/alerts/module.h"
#include "operations/cleanup/module.h"
#include "operations/cron/module.h"
#include "operations/diagnosis/module.h"
#include "operations/logs/module.h"
#include "operations/pools/module.h"
#include "operations/zones/module.h"
#include "overlay/cloud_metadata.h"
#include "proxy/api/module.h"
#include "proxy/api/node_address.h"
#include "proxy/cluster_settings.h"
#include "proxy/module_settings.h"
#include "workloads/apps/module.h"
#include "workloads/hooks/module.h"
#include "workloads/rollouts/module.h"

namespace proxy {

struct Parts : Foundation {
  struct Options {
    std::string enginePath;  // its socket
    base::milliseconds connectTimeout{};
    size_t maxBodyBytes = 0;
    cluster::AgentOptions agent;
    bool swarmApi = true;  // clients see an active swarm
    ModuleSettings settings;
    diagnosis::Settings shownSettings;  // for doctor
    auth::Listeners listeners;
    overlay::Kernel kernel = overlay::hostKernel();
    ingress::ModuleOptions ingress;
    policy::Kernel policyKernel = policy::hostKernel();
    storage::HostPrograms storagePrograms;
    uint16_t namePort = overlay::nameServerPort.served;
    uint16_t metadataPort = overlay::metadataPort.served;
  };

  // `loop`, `daemon` and `log` must outlive it.
  Parts(base::Loop& loop, Options given, catalog::Daemon& daemon, base::Log& log)
      : Foundation(loop, log, given.enginePath, given.connectTimeout, given.maxBodyBytes,
                   given.agent),
        options(std::move(given)),
        context(loop, log, metrics, state, lists, local, agent, daemon),
        nodeAddress(context, daemon, options.kernel, overlay.dataPath, options.agent.stateDir) {
    pools.setDns([this] { return pools::Dns{zones.longestTtl(), zones.failingZone()}; });
    storage.site.runsCommand = [this](const std::string& id) { return cron.commands.runsIn(id); };
    storage.site.clusterSettings = std::bind_front(&ClusterSettings::confirmed, &clusterSettings);
    storage.site.restoreSettings = std::bind_front(&ClusterSettings::restore, &clusterSettings);
    cron.commands.isStopping = [this](const std::string& id) {
      return areCommandsHeld(storage.site, id);
    };
  }
  ~Parts() {
    context.feed.close();
    context.whole.feed.close();
  }

  // Enters the cluster that this node was in, and follows the engine until it is cancelled.
  base::Task<> run() {
    agent.begin(context.view);
    return state.run();
  }

  // Takes over the settings that can change while droverd runs; see shared_settings.h.
  void reconfigure(Options next) {
    options.settings = std::move(next.settings);
    options.listeners = std::move(next.listeners);
    options.shownSettings = std::move(next.shownSettings);
    auth.reconfigure(options.settings, options.listeners, options.settings.fenceAfter);
    scheduler.scheduler.reconfigure(options.settings);
    ingress.reconfigure(options.settings, next.ingress);
    policy.directory.settingsChanged();
  }

  // What doctor shows of the modules that diagnosis/ does not use.
  diagnosis::Findings moduleFindings() const {
    diagnosis::Findings all;
    const auto warn = [&all](const std::string& check, const std::string& noun, std::string text) {
      all.push_back(
          diagnosis::warning(check, std::move(text), "see \"docker drover " + noun + " ls\""));
    };
    for (const std::string& each : storageWarnings(storage.site)) warn("storage", "volume", each);
    for (const std::string& each : pools.warnings()) warn("pools", "pool", each);
    for (const providers::Failure& each : providers.failures())
      warn(each.kind + "s", each.kind, each.text());
    for (const std::string& each : apps.builds.warnings())
      all.push_back(diagnosis::warning(
          "builds", each,
          "choose a node with \"docker node update --label-add io.drover.builder=true NODE\""));
    for (const std::string& each : policy.unenforced())
      all.push_back(diagnosis::failure("policy", each, "recreate the container through drover"));
    for (const std::string& each : policy.exposedDatabases())
      all.push_back(diagnosis::warning(
          "databases", each,
          "list its clients in the label io.drover.publish.allow, or stop publishing the port"));
    return all;
  }

  // What only this node knows: its network policy, the sizes of its logs, and as the leader, the
  // image checks that fail.
  diagnosis::Findings nodeFindings() const {
    diagnosis::Findings all;
    if (!clusterSettings.error().empty())
      all.push_back(diagnosis::failure(
          "settings", "the cluster's settings are not applied: " + clusterSettings.error(),
          "correct that cause, or change the setting with \"docker drover config set\""));
    for (const std::string& each : clusterSettings.overridden())
      all.push_back(diagnosis::warning(
          "settings", "this node's file or flags override the cluster's value of " + each,
          "remove it from /etc/drover/droverd.yml, and run \"systemctl reload droverd\""));
    for (const std::string& each : policy.enforcer.warnings())
      all.push_back(diagnosis::failure("policy", each, "correct that cause"));
    for (const auto& warnings : {services.imageWatch.warnings(), rollouts.updates.warnings()}) {
      for (const std::string& each : warnings)
        all.push_back(diagnosis::warning(
            "image-watch", each,
            "correct that cause; a private registry needs \"docker drover registry add\""));
    }
    for (const std::string& each : cleanup.logs.warnings())
      all.push_back(diagnosis::warning(
          "logs", each,
          "set max-size in the container's logging options or in daemon.json, and recreate it"));
    return all;
  }

  Options options;  // modules keep references to its settings
  catalog::Context context;
  ClusterSettings clusterSettings{context};
  catalog::RejoinedHosts rejoinedHosts{context, context.records};
  audit::Module audit{context, options.settings, options.agent.stateDir};
  auth::Module auth{context, options.settings, options.listeners, options.settings.fenceAfter,
                    options.settings.networkPool};
  signin::Module signin{auth.site, audit.log};
  scheduler::Module scheduler{context, options.settings};
  volumes::Module volumes{context, scheduler};
  overlay::Module overlay{context, options.settings, options.agent, options.kernel};
  NodeAddress nodeAddress;
  overlay::CloudMetadata cloudMetadata{context, overlay.dataPath, options.kernel};
  dns::Module dns{context, overlay, options.settings, options.namePort, options.kernel};
  metadata::Module metadata{context, overlay, dns, options.metadataPort};
  ingress::Module ingress{context, overlay, options.settings, options.agent.stateDir,
                          options.ingress};
  health::Module health{context, overlay, ingress};
  policy::Module policy{context, overlay, ingress, options.policyKernel, options.agent.stateDir};
  orchestrator::Module orchestrator{
      context, scheduler,        volumes,          overlay,
      ingress, options.settings, options.settings, options.agent.stateDir};
  services::Module services{context, scheduler, overlay, ingress, orchestrator, options.swarmApi};
  hooks::Module hooks{context, ingress, options.settings, options.agent.stateDir};
  storage::Module storage{
      context, scheduler,        volumes,          orchestrator,           services,
      hooks,   options.settings, options.settings, options.agent.stateDir, options.storagePrograms};
  monitoring::Module monitoring{context,  overlay,          ingress,
                                services, options.settings, options.agent.stateDir};
  providers::Module providers{context, services, hooks, options.settings};
  pools::Module pools{context, scheduler,  orchestrator, services,
                      storage, monitoring, providers,    options.settings};
  zones::Module zones{context, ingress, services, providers};
  logs::Module logs{context, options.settings, options.agent.stateDir};
  cron::Module cron{context, services, orchestrator.lostHosts, options.agent.stateDir};
  alerts::Module alerts{context, overlay,    ingress,   services, hooks,
                        storage, monitoring, providers, cron};
  apps::Module apps{context,  scheduler, overlay,        ingress,          orchestrator,
                    services, hooks,     storage.stacks, options.settings, options.agent.stateDir};
  rollouts::Module rollouts{context, scheduler, ingress, orchestrator, services, hooks};
  cleanup::Module cleanup{context, orchestrator,     services,
                          apps,    options.settings, options.agent.stateDir};
  diagnosis::Module diagnosis{context,
                              overlay,
                              ingress,
                              services,
                              options.agent,
                              options.kernel,
                              options.shownSettings,
                              [this] { return moduleFindings(); },
                              [this] { return nodeFindings(); }};
  ApiModule handlers{*this,   context,  auth,           audit.log,   scheduler,       volumes,
                     overlay, ingress,  health,         policy.gate, orchestrator,    services,
                     storage, rollouts, cleanup.needed, logs.store,  options.swarmApi};
};

}  // namespace proxy
