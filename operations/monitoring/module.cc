#include "operations/monitoring/module.h"

#include "docker/protection.h"
#include "operations/monitoring/gauges.h"
#include "overlay/shown_networks.h"

namespace monitoring {
namespace {

void recordEvent(Module& module, std::string_view json) {
  if (std::optional<StoredEvent> event = toStoredEvent(json, ownNode(module.c.nodes).name))
    module.history->add(std::move(*event));
}

void recordEngineEvent(Module& module, std::string_view json) {
  const overlay::Module& overlay = module.networks;
  recordEvent(module, shownEvents(docker::withoutProtectionMarks(std::string(json)),
                                  overlay.networks, overlay.hostNetworks));
}

// Every node reports the events of services and nodes, so only the leader records them. The
// exceptions are a node's reports about its own connections and certificates.
base::Task<> recordServiceEvents(Module& module) {
  for (;;) {
    co_await module.serviceEvents.changed().wait();
    const services::ServiceEvent& event = module.serviceEvents.all().back();
    if (module.c.leadership.isLeader() || event.attributes.contains("from") ||
        event.attributes.contains("certificate"))
      recordEvent(module, services::shown(event));
  }
}

base::Task<> takeSamples(Module& module) {
  for (;;) {
    module.sample = co_await module.sampler.next();
    if (!module.history) continue;
    module.history->add(module.sample);
    module.tasks.spawn(module.history->saveIfDue());  // a slow disk must not delay the next sample
  }
}

void logTaskFailure(base::Log& log, const std::exception_ptr& failure) {
  try {
    std::rethrow_exception(failure);
  } catch (const std::exception& error) {
    log.error("monitoring task failed", {{"reason", error.what()}});
  }
}

}  // namespace

Module::Module(catalog::Context& context, overlay::Module& overlay, ingress::Module& ingress,
               services::Module& services, const HistorySettings& historySettings,
               const std::string& stateDir)
    : c(context),
      networks(overlay),
      serviceEvents(services.events),
      settings(historySettings),
      historyPath(stateDir + "/history.db"),
      watch(c.nodeClient),
      sampler(c.loop, watch, ingress.balancer, stateDir),
      api(c, services.directory, sample, history),
      targets(c, watch),
      tasks([this](const std::exception_ptr& failure) { logTaskFailure(c.log, failure); }) {
  addUsageGauges(c.metrics, sample);
  addServiceGauges(c.metrics, c.leadership, services.directory);
  auto hasFailed = [this] { return history && !history->error().empty(); };
  c.metrics.gauge("drover_history_write_failed",
                  "1 if the monitoring history could not be saved, otherwise 0.", hasFailed);
  c.warnings.emplace_back([this, hasFailed] {
    std::vector<std::string> warnings;
    if (hasFailed()) warnings.push_back("monitoring history is not saved: " + history->error());
    return warnings;
  });
}

void Module::start() {
  watch.follow(c.state);
  if (settings.history) {
    history.emplace(c.loop, c.log, historyPath, settings.historyMaxBytes);
    c.state.listen({{}, [this](std::string_view event) { recordEngineEvent(*this, event); }, {}});
    tasks.spawn(recordServiceEvents(*this));
    // The history names the containers of the environment that the node was moved from.
    c.whole.feed.onNodes([this, last = std::string()]() mutable {
      const std::string now = c.agent.clustered() ? c.view.environmentId() : std::string();
      if (now.empty() && c.agent.clustered()) return;
      if (!last.empty() && !now.empty() && last != now) tasks.spawn(history->clear());
      last = now;
    });
  }
  tasks.spawn(takeSamples(*this));
}

base::Task<> Module::flush() {
  if (history) co_await history->saveAll();
}

}  // namespace monitoring
