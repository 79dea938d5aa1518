#include "operations/pools/survey.h"

#include <algorithm>

#include "base/wall_clock.h"
#include "cluster/catalog/join_tokens.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/scheduler/world_facts.h"
#include "workloads/services/spec/sidekicks.h"

namespace pools {
namespace {

constexpr const char* useRecord = "pool-use";
// Bounds the time of a pass. Further tasks count once these have nodes.
constexpr size_t maxPendingTasks = 1000;

int64_t secondsOf(services::Instant time) {
  return std::chrono::floor<std::chrono::seconds>(time).count();
}

// Anyone who can edit a node's labels could name an instance, so its token must have been used.
std::string instanceOf(const Site& site, const cluster::NodeView& view) {
  const auto label = view.record.labels.find(instanceLabel);
  if (label == view.record.labels.end()) return {};
  for (const auto& [id, pool] : site.pools) {
    const Instance* instance = pool.find(label->second);
    if (!instance || instance->token.empty()) continue;
    const auto token = site.c.whole.store.get(catalog::joinTokenKind, instance->token);
    if (token && token->usesLeft == 0) return instance->name;
  }
  return {};
}

void surveyNodes(const Site& site, Facts& facts) {
  for (const cluster::NodeView& view : site.c.nodes.nodeViews()) {
    if (view.status == cluster::Status::left) continue;
    NodeFacts node{scheduler::nodeFact(view), isLive(view), instanceOf(site, view)};
    if (const cluster::Record* record = site.c.records.find(view.id, useRecord)) {
      const rapidjson::Document use = base::parseJson(record->value);
      node.use = Use{base::number(use, "cpu"), base::number(use, "memory")};
    }
    facts.nodes.emplace(view.id.text(), std::move(node));
  }
  for (const cluster::Node& each : site.c.agent.nodes()) {
    facts.members++;
    if (each.up && !each.isSuspect) facts.liveMembers++;
  }
}

labels::Policy policyOfTask(const Site& site, const services::Service& service,
                            services::Task task) {
  task.node.clear();
  return site.services.tasks.policyOf(service, task);
}

bool isBoundToVolume(const Site& site, const services::Service& service,
                     const services::Task& task) {
  const services::VolumeHomes& homes = site.services.volumeHomes;
  const services::TaskVolumes volumes = homes.localVolumesOf(service, task);
  return !volumes.mayStartEmpty && std::ranges::any_of(volumes.single, [&](const auto& each) {
    const services::VolumeHomes::Home home = homes.find(each, nullptr, "");
    return home.isHeld || !home.node.empty();
  });
}

void surveyTasks(const Site& site, Facts& facts) {
  size_t pending = 0;
  for (const auto& [id, service] : site.services.directory.services()) {
    if (service.asked.mode == services::Mode::global) {
      services::Task task;
      task.service = id;
      facts.globals.push_back(policyOfTask(site, service, task));
    }
    if (services::isGlobal(service.asked.mode)) continue;
    Demand demand{service.asked.name, {}, {}};
    for (const auto& [taskId, task] : site.services.directory.tasksOf(id)) {
      if (task.state != services::State::pending || !services::isWanted(task) ||
          task.error.empty() || pending >= maxPendingTasks || isBoundToVolume(site, service, task))
        continue;
      if (demand.pendingSince.empty()) demand.policy = policyOfTask(site, service, task);
      demand.pendingSince.push_back(secondsOf(std::max(task.created, task.notBefore)));
      pending++;
    }
    std::ranges::sort(demand.pendingSince);
    if (!demand.pendingSince.empty()) facts.demands.push_back(std::move(demand));
  }
  for (const auto& [id, global] : site.c.index.globals()) {
    if (facts.demands.empty() || global.second.isCopy()) continue;
    auto policy = site.orchestrator.relocation.policyOf(*global.first, true);
    if (policy.ok()) facts.globals.push_back(std::move(*policy.value()));
  }
}

// A device or a plugin can keep its data on the host, so being external is not enough.
bool outlivesHost(std::string_view volumeRecord) {
  const std::optional<catalog::VolumeFacts> facts = catalog::volumeFacts(volumeRecord);
  return facts && (facts->isShared || facts->isOffDisk);
}

std::string dataOn(const Site& site, const cluster::NodeId& node) {
  // While an engine is unreachable, the records of its node may be outdated.
  const auto isCurrent = [&node](const cluster::NodeView& each) {
    return each.id == node && each.record.engineError.empty();
  };
  if (!site.c.records.find(node, std::string(cluster::completeKey)) ||
      std::ranges::none_of(site.c.nodes.nodeViews(), isCurrent))
    return "has not reported its containers and volumes";
  const std::string_view prefix = catalog::volumeKind.prefix;
  std::string pin;
  site.c.records.eachOf(node, prefix, [&](const std::string& key, const cluster::Record& record) {
    if (pin.empty() && !outlivesHost(record.value))
      pin = "has the volume " + key.substr(prefix.size());
  });
  for (const auto& [id, volume] : site.storage.volumes.all()) {
    if (pin.empty() && std::ranges::contains(volume.snapshotNodes(), node.text()))
      pin = "has a replica or snapshots of the volume " + volume.name;
  }
  return pin;
}

// A global container survives its original's node only through a copy on another node.
bool isReplaceableGlobal(const Site& site, std::string_view id, const cluster::NodeId& node) {
  const catalog::ContainerIndex::Globals& globals = site.c.index.globals();
  const auto found = globals.find(id);
  if (found == globals.end()) return false;
  const catalog::GlobalMark& mark = found->second.second;
  const std::string_view group = mark.group.empty() ? id : std::string_view(mark.group);
  return mark.isCopy() || std::ranges::any_of(globals, [&](const auto& each) {
           return each.second.second.group == group && !site.c.index.of(node).contains(each.first);
         });
}

void addContainer(const Site& site, const catalog::ContainerIndex::Entry& container,
                  Contents& contents) {
  std::string why = container.second.running ? site.orchestrator.draining.whyItStays(container)
                                             : "it is not running";
  auto policy = site.orchestrator.relocation.policyOf(container, true);
  if (why.empty() && policy.ok()) {
    if (policy.value()->binds.empty() || policy.value()->bind == labels::Bind::any) {
      contents.movers.push_back(std::move(*policy.value()));
      contents.hasContainers = true;
      return;
    }
    why = "it has a bind mount";
  }
  if (contents.pin.empty())
    contents.pin =
        "has the container " + orchestrator::calledName(container) + ", which cannot move: " + why;
}

// Returns a path of the host to which the task can write, or an empty string.
std::string writableBindOf(const services::Service& service, const services::Task& task) {
  const rapidjson::Document json = base::parseJson(service.templateOf(task.revision));
  for (const auto& mount : base::elements(base::child(json, "ContainerSpec"), "Mounts")) {
    const std::string_view type = base::text(mount, "Type"), source = base::text(mount, "Source");
    if ((type == "bind" || type.empty()) && !base::isTrue(mount, "ReadOnly") &&
        !source.ends_with(".sock"))
      return std::string(source);
  }
  return {};
}

void addTasks(const Site& site, const services::Service& service, const std::string& node,
              int64_t drainedSince, Contents& contents) {
  std::set<uint64_t> vacated, waiting;  // slots
  for (const auto& [id, task] : site.services.directory.tasksOf(service.id)) {
    const bool isOver = services::isOver(task.state);
    if (task.node != node) {
      if (services::isLive(task) && task.state != services::State::running)
        waiting.insert(task.slot);
    } else if (services::isJob(service.asked.mode)) {
      if (!isOver && contents.pin.empty()) contents.pin = "runs the job " + service.asked.name;
    } else if (!services::isGlobal(service.asked.mode)) {
      if (const std::string path = writableBindOf(service, task);
          contents.pin.empty() && !path.empty())
        contents.pin = "may have data of service " + service.asked.name + " in " + path;
      if (!isOver) contents.movers.push_back(policyOfTask(site, service, task));
      if (drainedSince > 0 && secondsOf(task.changed) >= drainedSince) vacated.insert(task.slot);
    }
  }
  if (std::ranges::any_of(vacated, [&](uint64_t slot) { return waiting.contains(slot); }))
    contents.awaited = service.asked.name;
}

}  // namespace

Contents contentsOf(const Site& site, const std::string& node, int64_t drainedSince) {
  const cluster::NodeId id = cluster::NodeId::parse(node).value_or(cluster::NodeId());
  Contents contents;
  contents.pin = dataOn(site, id);
  for (const auto& [containerId, container] : site.c.index.of(id)) {
    const catalog::LabelList& labels = container->second.labels;
    if (!orchestrator::isTask(labels) && !catalog::findLabel(labels, services::sidekickOfLabel) &&
        !isReplaceableGlobal(site, containerId, id))
      addContainer(site, *container, contents);
  }
  for (const auto& [serviceId, service] : site.services.directory.services())
    addTasks(site, service, node, drainedSince, contents);
  return contents;
}

Facts survey(Site& site) {
  Facts facts;
  facts.now = base::unixTime();
  facts.self = site.c.nodes.self().text();
  facts.overcommit = site.placement.overcommitPercent / 100.0;
  facts.dns = site.dns();
  surveyNodes(site, facts);
  surveyTasks(site, facts);
  site.scheduler.eachContainer(
      [&facts](const scheduler::Container& each) { facts.containers.push_back(&each); });
  facts.contentsOf = [&site](const std::string& node, int64_t drainedSince) {
    return contentsOf(site, node, drainedSince);
  };
  return facts;
}

// The host's own processes do not count, because no other host would take their load.
void publishUse(Site& site, const monitoring::Sample& sample) {
  const cluster::Record* published = site.c.records.find(site.c.nodes.self(), useRecord);
  if (site.pools.empty() || sample.node.cpus <= 0 || sample.node.memoryTotal <= 0) {
    if (published) site.c.records.erase(useRecord);
    return;
  }
  double cpu = 0, memory = 0;
  for (const monitoring::ContainerUsage& each : sample.containers) {
    cpu += each.cpu;
    memory += each.memory;
  }
  const auto percent = [](double share) { return static_cast<uint64_t>(100 * share); };
  base::JsonWriter json;
  json.object().member("cpu", percent(cpu / sample.node.cpus));
  json.member("memory", percent(memory / sample.node.memoryTotal)).endObject();
  if (!published || published->value != json.text()) site.c.records.put(useRecord, json.text());
}

}  // namespace pools
