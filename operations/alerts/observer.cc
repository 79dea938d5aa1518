#include "operations/alerts/observer.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "base/wall_clock.h"
#include "storage/jobs/directory_adoption.h"
#include "storage/jobs/targets.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/services/plan/plan.h"

namespace alerts {
namespace {

// A service that runs its previous version again is healthy, so the alert does not last.
constexpr std::chrono::hours rollbackNotice(1);

double percentOf(double part, double whole) {
  return whole > 0 ? 100 * part / whole : 0;
}

NodeFacts::Mesh meshStateOf(overlay::ProbeTable::Way way) {
  if (way == overlay::ProbeTable::Way::unknown) return NodeFacts::Mesh::unknown;
  return way == overlay::ProbeTable::Way::closed ? NodeFacts::Mesh::closed : NodeFacts::Mesh::open;
}

std::string failedUpdateOf(const services::Service& service, int64_t now) {
  const services::UpdateStatus& status = service.status;
  if (status.isPaused()) return status.isPausedByFailure() ? "failed and was paused" : "";
  // A rollback by a user keeps the other spec as the previous one.
  const bool isAutomaticRollback = status.isRollback() && service.previous.empty();
  const bool isRecent = status.isUnderWay() || seconds(now) < status.completed + rollbackNotice;
  return isAutomaticRollback && isRecent ? "failed and was rolled back" : "";
}

bool watchesContainers(const Rules& rules) {
  return std::ranges::any_of(rules, [](const auto& each) {
    return each.second.isEnabled &&
           Filter::parse(each.second.filter).value_or(Filter()).selectsContainers();
  });
}

}  // namespace

Observer::Observer(Sources sources) : sources_(sources) {
  catalog::RecordFeed& feed = sources_.context.feed;
  feed.on(services::taskKind, {[this](const auto& record) {
            const services::Task& task = record.value;
            if (task.state == services::State::failed)
              taskFailures_.add(task.service, task.id,
                                std::chrono::floor<seconds>(task.changed).count());
          }});
  feed.on(catalog::containerKind,
          {[this](const auto& record) { countRestart(record.name, record.value); },
           [this](const cluster::NodeId&, const std::string& id) { restarts_.erase(id); }});
  feed.onMembership({nullptr, [this] { restarts_.clear(); }});
}

// Restarts from before this node first saw the container count as one.
void Observer::countRestart(const std::string& id, const catalog::ContainerFacts& container) {
  if (container.restarts == 0 || orchestrator::isTask(container.labels)) return;
  uint64_t& known = restarts_.try_emplace(id, container.restarts - 1).first->second;
  const uint64_t added = container.restarts > known ? container.restarts - known : 0;
  // A burst of restarts can arrive as one record.
  for (uint64_t i = 0; i < std::min<uint64_t>(added, 10); i++)
    containerFailures_.add(id, std::to_string(container.restarts - i), base::unixTime());
  known = container.restarts;
}

Facts Observer::observe(const Rules& rules) {
  const catalog::Context& c = sources_.context;
  Facts facts;
  facts.now = base::unixTime();
  facts.isLeader = c.leadership.isLeader();
  facts.hasQuorum = c.leadership.hasQuorum();
  facts.isEngineUp = c.state.facts() != nullptr;
  facts.certificateEnds = sources_.ingress.certificateEnds();
  addNodes(facts);
  addUsage(facts, rules);
  addUnhealthy(facts);
  requests_.add(sources_.monitoring.latest());
  facts.routes = requests_.totals();
  facts.isRouteWindowFull = requests_.isFull();
  taskFailures_.forgetBefore(facts.now - crashWindow);
  containerFailures_.forgetBefore(facts.now - crashWindow);
  if (!facts.isLeader) return facts;
  addServices(facts);
  addCrashes(facts);
  addVolumes(facts);
  facts.failedJobs = sources_.cron.failures();
  facts.failingRoutes = sources_.ingress.failingRoutes();
  for (const providers::Failure& each : sources_.providers.failures())
    facts.providerErrors.emplace(each.kind + " " + each.name, each.error);
  return facts;
}

void Observer::addNodes(Facts& facts) const {
  const overlay::DataPath& dataPath = sources_.overlay.dataPath;
  for (const cluster::Node& node : sources_.context.nodes.nodes()) {
    NodeFacts seen{std::string(node.id.text()), node.name, node.up, node.isSuspect};
    if (node.self) {
      facts.self = seen;
    } else if (dataPath.meshPort() != 0 && dataPath.hosts().contains(node.id)) {
      seen.mesh = meshStateOf(dataPath.wayTo(node.id));
    }
    facts.nodes.push_back(std::move(seen));
  }
}

void Observer::addUsage(Facts& facts, const Rules& rules) const {
  const monitoring::Sample& sample = sources_.monitoring.latest();
  if (sample.time == 0) return;
  const monitoring::NodeUsage& host = sample.node;
  Consumer& node = facts.usage.emplace();
  node.name = facts.self.name;
  node.cpu = percentOf(host.cpu, host.cpus);
  node.memory = percentOf(host.memory, host.memoryTotal);
  node.disk =
      std::max(percentOf(host.disk, host.diskTotal), percentOf(host.inodes, host.inodesTotal));
  if (std::ranges::all_of(rules, [](const auto& each) { return each.second.filter.empty(); }))
    return;
  for (cluster::NodeView& view : sources_.context.nodes.nodeViews()) {
    if (view.self) node.labels = std::move(view.record.labels);
  }
  if (!watchesContainers(rules)) return;
  for (const monitoring::ContainerUsage& each : sample.containers) {
    Consumer container{each.name, each.service, each.stack};
    container.cpu = percentOf(each.cpu, each.cpuLimit > 0 ? each.cpuLimit : host.cpus);
    container.memory =
        percentOf(each.memory, each.memoryLimit > 0 ? each.memoryLimit : host.memoryTotal);
    if (const auto* entry = sources_.context.index.find(each.id).entry)
      container.labels.insert(entry->second.labels.begin(), entry->second.labels.end());
    facts.containers.push_back(std::move(container));
  }
}

void Observer::addUnhealthy(Facts& facts) const {
  const catalog::Context& c = sources_.context;
  for (const auto& [id, entry] : c.index.of(c.nodes.self())) {
    const catalog::ContainerFacts& container = entry->second;
    const bool isStarting = container.health == "starting";
    if (!isStarting && container.health != "unhealthy") continue;
    if (container.state != "running" || container.names.empty() ||
        orchestrator::isTask(container.labels))
      continue;
    const std::string* hook = catalog::findLabel(container.labels, "io.drover.on.unhealthy");
    if (!hook || *hook != "none") facts.unhealthy.push_back({container.names.front(), isStarting});
  }
}

void Observer::addServices(Facts& facts) const {
  for (const auto& [id, service] : sources_.services.services()) {
    if (services::isJob(service.asked.mode)) continue;
    const services::Progress progress = sources_.services.progressOf(service);
    // A step that has completed is not meant to run.
    facts.services.push_back({service.asked.name, progress.running + progress.completed,
                              std::min(progress.desired, service.asked.leastReplicas),
                              failedUpdateOf(service, facts.now)});
  }
}

void Observer::addCrashes(Facts& facts) const {
  const catalog::Context& c = sources_.context;
  facts.isCrashWindowFull = c.loop.now() >= c.leadership.enteredAt() + seconds(crashWindow);
  for (const auto& [id, failures] : taskFailures_.counts()) {
    if (const services::Service* service = sources_.services.service(id).object)
      facts.crashes.push_back({service->asked.name, "", failures});
  }
  for (const auto& [id, failures] : containerFailures_.counts()) {
    const catalog::ContainerIndex::Entry* entry = c.index.find(id).entry;
    if (!entry || entry->second.names.empty()) continue;
    const auto node = std::ranges::find(facts.nodes, entry->second.owner.text(), &NodeFacts::id);
    if (node != facts.nodes.end())
      facts.crashes.push_back({entry->second.names.front(), node->name, failures});
  }
}

void Observer::addVolumes(Facts& facts) const {
  for (storage::UnprotectedDirectory& each : storage::unprotectedDirectories(sources_.storage)) {
    if (!each.isSkipped) facts.unprotectedVolumes[each.name] = std::move(each.reason);
  }
  for (const auto& [id, volume] : sources_.storage.volumes.all()) {
    if (volume.removed) continue;
    storage::VolumeStatus status = sources_.storage.reports.of(volume);
    if (volume.loss) facts.lostVolumes[volume.name] = volume.loss->reason;
    if (std::string why = storage::whyUnprotected(volume, status); !why.empty())
      facts.unprotectedVolumes[volume.name] = std::move(why);
    if (!volume.policy.backups.isOn()) continue;
    std::string error = storage::whyNoTarget(sources_.storage, volume.policy.backupTarget);
    if (error.empty()) error = std::move(status.errors[storage::activity::backup]);
    const bool isDue =
        volume.policy.backups.nextAfter(status.lastBackup, base::hashOf(id)) <= facts.now;
    facts.backups.push_back({volume.name, std::move(error), isDue});
  }
}

}  // namespace alerts
