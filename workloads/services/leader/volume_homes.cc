#include "workloads/services/leader/volume_homes.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/wall_clock.h"
#include "cluster/catalog/volume_record.h"
#include "docker/loopback_address.h"
#include "workloads/services/plan/unplaced.h"
#include "workloads/services/spec/port_address.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/volumes/volume_conflicts.h"

namespace services {
namespace {

// {"VOLUME":{"node":ID,"nodeName":NAME,"since":NANOSECONDS},...}
std::optional<std::map<std::string, StoredHome>> decodeHomes(std::string_view,
                                                             const cluster::ObjectVersion& stored) {
  std::map<std::string, StoredHome> homes;
  const rapidjson::Document json = base::parseJson(stored.value);
  if (!json.IsObject()) return homes;
  for (const auto& each : json.GetObject()) {
    homes[std::string(base::asText(each.name))] = {
        std::string(base::text(each.value, "node")),
        std::string(base::text(each.value, "nodeName")),
        Instant(static_cast<int64_t>(base::number(each.value, "since")))};
  }
  return homes;
}

std::string encodeHomes(const std::map<std::string, StoredHome>& homes) {
  base::JsonWriter json;
  json.object();
  for (const auto& [volume, home] : homes) {
    json.object(volume).member("node", home.node).member("nodeName", home.nodeName);
    json.member("since", home.since.count()).endObject();
  }
  return json.endObject().text();
}

constexpr catalog::ObjectKind<std::map<std::string, StoredHome>> homesKind{
    "volume-homes", decodeHomes, encodeHomes};
constexpr base::milliseconds batchFor(5);
// A volume's record follows its creation by far less.
constexpr std::chrono::minutes recordedWithin(1);

}  // namespace

VolumeHomes::VolumeHomes(Parts parts)
    : parts_(parts),
      writes_(parts_,
              {.name = "volume-homes", .runsOn = catalog::RunsOn::demand, .delay = batchFor},
              [this] { return write(); }) {
  parts_.store.watch(homesKind, [this](const std::string&, std::optional<Homes> homes) {
    stored_ = std::move(homes).value_or(Homes());
  });
  parts_.feed.onMembership({nullptr, [this] { stored_.clear(); }});
}

TaskVolumes VolumeHomes::localVolumesOf(const Service& service, const Task& task) const {
  TaskVolumes volumes = volumesOf(service, task);
  const auto isOnNoNode = [this](const std::string& name) {
    const scheduler::ManagedVolume* managed = parts_.scheduler.managedVolume(name);
    if (managed && managed->isShared) return true;
    const auto holders = parts_.held.holders(docker::ObjectKind::volume, name);
    return !holders.empty() && std::all_of(holders.begin(), holders.end(), [&](const auto& node) {
      const catalog::VolumeFacts facts = catalog::volumeFactsOn(parts_.records, node, name);
      // The mount has no options, so only a node that has the volume can reach its device.
      return facts.isShared || (facts.isExternal && holders.size() > 1);
    });
  };
  std::erase_if(volumes.single, isOnNoNode);
  std::erase_if(volumes.copied, isOnNoNode);
  // Under earlier releases, the replicas wrote to a data directory's volume on each of their nodes.
  const size_t copied = std::erase_if(volumes.single, [&](const std::string& name) {
    return service.asked.replicas > 1 && std::ranges::contains(service.asked.dataVolumes, name) &&
           !parts_.scheduler.managedVolume(name) &&
           parts_.held.holders(docker::ObjectKind::volume, name).size() > 1;
  });
  volumes.hasPerNode = volumes.hasPerNode || copied > 0;
  // A task that writes to a host directory stays where its snapshots are taken. This never takes a
  // task from another node, where the same directory may be on shared storage.
  const auto hasHome = [this](const std::string& name) {
    return !find(name, nullptr, {}).node.empty();
  };
  if (volumes.devices.empty() || std::ranges::any_of(volumes.single, hasHome)) return volumes;
  for (const std::string& name : volumes.devices) {
    const scheduler::ManagedVolume* managed = parts_.scheduler.managedVolume(name);
    if (managed && !managed->isShared && managed->home == bindHomeOf(service, task, volumes))
      volumes.single.push_back(name);
  }
  return volumes;
}

bool VolumeHomes::staysWithData(const Service& service) const {
  Task first;
  first.slot = 1;
  const TaskVolumes volumes = localVolumesOf(service, first);
  return !volumes.single.empty() && !volumes.mayStartEmpty;
}

bool VolumeHomes::failsOver(const Service& service) const {
  Task first;
  first.slot = 1;
  return std::ranges::all_of(localVolumesOf(service, first).single, [&](const std::string& name) {
    const scheduler::ManagedVolume* volume = parts_.scheduler.managedVolume(name);
    return volume && volume->failsOver;
  });
}

bool VolumeHomes::evicts(const Service& service, const Task& task) const {
  if (!isLive(task)) return false;
  return std::ranges::any_of(localVolumesOf(service, task).single, [&](const std::string& name) {
    const scheduler::ManagedVolume* volume = parts_.scheduler.managedVolume(name);
    return volume && (volume->isHeld || volume->home != task.node);
  });
}

bool VolumeHomes::mountsApplicationVolume(const Service& service, const std::string& node) const {
  const std::optional<cluster::NodeId> id = cluster::NodeId::parse(node);
  if (!id) return false;
  for (const std::string& volume : namedVolumesOf(service)) {
    for (const auto* entry : volumes::usersOn(parts_.index, *id, volume)) {
      if (!catalog::findLabel(entry->second.labels, label::taskId)) return true;
    }
    for (const auto& [otherId, other] : parts_.directory.services()) {
      if (!other.asked.isScheduled && namedVolumesOf(other).contains(volume)) return true;
    }
  }
  return false;
}

std::string VolumeHomes::whyItStays(const catalog::ContainerIndex::Entry& container) const {
  const std::optional<Task> task = taskOf(container.first, container.second, {});
  const Service* service = task ? parts_.directory.service(task->service).object : nullptr;
  if (!task || !service) return {};
  const TaskVolumes volumes = localVolumesOf(*service, *task);
  if (volumes.single.empty() || volumes.mayStartEmpty) return {};
  if (std::ranges::contains(volumes.devices, volumes.single.front()))
    return "its volume " + volumes.single.front() +
           " is a directory of this node; set the label io.drover.volumes=empty to move the task "
           "without it";
  return "its volume " + volumes.single.front() +
         " is on this node; set the label io.drover.volumes=move to move it with its data, or "
         "io.drover.volumes=empty to move it without";
}

VolumeHomes::Home VolumeHomes::find(const std::string& volume, const Task* previous,
                                    std::string assigned) const {
  VolumeEvidence evidence{holdersOf(volume), previous, std::move(assigned)};
  if (auto found = stored_.find(volume); found != stored_.end()) {
    evidence.stored = found->second;
    evidence.storedNode = stateOf(found->second.node);
  }
  const scheduler::ManagedVolume* managed = parts_.scheduler.managedVolume(volume);
  const std::string node = managed ? managed->home : homeOf(evidence), name = nameOf(node);
  const std::optional<cluster::NodeId> id = cluster::NodeId::parse(node);
  // A plugin's volume is never marked as per-node, and its removal may delete its files.
  const catalog::VolumeFacts facts =
      id ? catalog::volumeFactsOn(parts_.records, *id, volume) : catalog::VolumeFacts();
  return {volume,
          node,
          name.empty() ? evidence.stored.nodeName : name,
          stateOf(node) == VolumeEvidence::Node::silent,
          managed && managed->isHeld,
          stateOf(node) == VolumeEvidence::Node::removed,
          managed != nullptr,
          managed ? managed->standby : std::string(),
          facts.isExternal && facts.isPerNode,
          managed && managed->isLost};
}

std::string VolumeHomes::originalOf(const std::string& volume) const {
  std::vector<cluster::NodeId> nodes = parts_.held.holders(docker::ObjectKind::volume, volume);
  const auto stored = stored_.find(volume);
  for (const cluster::NodeId& each : nodes) {
    if (stored != stored_.end() && stored->second.node == each.text()) return stored->second.node;
  }
  if (nodes.size() > 1)
    std::erase_if(nodes, [&](const cluster::NodeId& each) {
      return catalog::volumeFactsOn(parts_.records, each, volume).isPerNode;
    });
  return nodes.size() == 1 ? std::string(nodes.front().text()) : std::string();
}

std::string VolumeHomes::originalOf(const Service& service) const {
  Task first;
  first.slot = 1;
  const TaskVolumes volumes = localVolumesOf(service, first);
  for (const std::string& each : service.asked.replicas == 1 ? volumes.single : volumes.copied) {
    if (std::string node = originalOf(each); !node.empty()) return node;
  }
  return {};
}

bool VolumeHomes::hasService(const std::string& name) const {
  const Service* found = parts_.directory.service(name).object;
  return found && found->asked.name == name;
}

std::string VolumeHomes::bindHomeOf(const Service& service, const Task& task,
                                    const TaskVolumes& volumes) const {
  if (volumes.boundData.empty()) return {};
  const rapidjson::Document spec = base::parseJson(service.spec);
  const std::string stack(base::text(part(spec, "Labels"), "com.docker.stack.namespace"));
  return bindHomeOf(stack, bindKeysOf(service, task, volumes));
}

std::string VolumeHomes::bindHomeOf(const std::string& stack,
                                    const std::vector<std::string>& keys) const {
  const StoredHome* latest = nullptr;
  for (const std::string& key : keys) {
    const StoredHome* home =
        findBindHome(stored_, key, stack, std::bind_front(&VolumeHomes::hasService, this));
    if (home && (!latest || home->since > latest->since)) latest = home;
  }
  return latest ? latest->node : std::string();
}

std::vector<std::string> VolumeHomes::holdersOf(const std::string& volume) const {
  const auto nodes = parts_.held.holders(docker::ObjectKind::volume, volume);
  const std::string original = originalOf(volume);
  std::vector<std::tuple<bool, bool, int64_t, std::string>> ranked;
  for (const cluster::NodeId& node : nodes) {
    auto& [isOriginal, isInUse, created, id] =
        ranked.emplace_back(node.text() == original, false, 0, node.text());
    if (nodes.size() == 1) break;
    for (const auto* entry : volumes::usersOn(parts_.index, node, volume)) {
      isInUse = isInUse || entry->second.running;
      created = std::max(created, entry->second.created);
    }
  }
  std::sort(ranked.begin(), ranked.end(), std::greater());
  std::vector<std::string> holders;
  holders.reserve(ranked.size());
  for (auto& each : ranked) holders.push_back(std::move(std::get<std::string>(each)));
  return holders;
}

VolumeEvidence::Node VolumeHomes::stateOf(const std::string& node) const {
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.id.text() != node) continue;
    return each.up && each.complete ? VolumeEvidence::Node::reporting
                                    : VolumeEvidence::Node::silent;
  }
  return VolumeEvidence::Node::removed;
}

std::string VolumeHomes::portHomeOf(const rapidjson::Value& taskTemplate) const {
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.address.empty() || docker::isLoopbackAddress(each.address)) continue;
    if (publishesOn(taskTemplate, each.address)) return std::string(each.id.text());
  }
  return {};
}

std::string VolumeHomes::nameOf(const std::string& node) const {
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.id.text() == node) return each.name;
  }
  return {};
}

base::Task<bool> VolumeHomes::store(std::vector<std::string> volumes, std::string node) {
  auto isThere = [this, &node](const std::string& volume) {
    auto found = stored_.find(volume);
    return found != stored_.end() && found->second.node == node;
  };
  std::erase_if(volumes, isThere);
  if (volumes.empty()) co_return true;
  for (const std::string& each : volumes) unwritten_[each] = {node, nameOf(node), base::wallTime()};
  writes_.wake();
  co_await writes_.settled();
  co_return std::all_of(volumes.begin(), volumes.end(), isThere);
}

// Also drops the entries of volumes that were removed.
base::Task<> VolumeHomes::write() {
  const Homes fresh = std::exchange(unwritten_, {});
  auto merge = [this, &fresh](std::optional<Homes>& homes) {
    if (!homes) homes.emplace();
    for (const auto& [volume, home] : fresh) (*homes)[volume] = home;
    std::erase_if(*homes, [this](const auto& each) {
      return !isBindKey(each.first) && base::wallTime() > each.second.since + recordedWithin &&
             parts_.held.holders(docker::ObjectKind::volume, each.first).empty() &&
             stateOf(each.second.node) == VolumeEvidence::Node::reporting;
    });
    trimBindHomes(*homes, std::bind_front(&VolumeHomes::hasService, this));
    return true;
  };
  co_await parts_.store.update(homesKind, "", merge);
}

std::string whyPendingAt(const VolumeHomes::Home& home, const std::string& obstacle) {
  const std::string why = std::string(waitingForVolume) + home.volume + " is on node " +
                          home.nodeName + ", which " + obstacle + "); " +
                          (home.hasLeft ? "join that host again" : "make that node available");
  const bool isGone = home.isSilent || home.hasLeft;
  if (isGone && !home.replicaNode.empty())
    return why + ", or continue from the replica on " + home.replicaNode +
           " with \"docker drover volume promote " + home.volume + "\"";
  if (isGone && home.isManaged)
    return why + ", or restore a backup with \"docker drover volume restore\"";
  if (home.hasLeft)
    return why +
           "; to give up the data and start with an empty volume, run \"docker volume create " +
           home.volume + "\"";
  if (home.isDevice && !isGone)
    return why +
           ", or stop the service, copy its files to another node, and run \"docker volume rm " +
           home.nodeName + "/" + home.volume + "\", which leaves the files in place";
  const std::string move = ", or move the data with \"docker drover volume move\"";
  return why + (isGone ? "" : move) +
         "; to give up the data and start with an empty volume, set the label "
         "io.drover.volumes=empty";
}

}  // namespace services
