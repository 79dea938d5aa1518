#include "storage/jobs/adoption.h"

#include "base/url.h"
#include "base/wall_clock.h"
#include "docker/internal_objects.h"
#include "docker/mount_source.h"
#include "docker/status_text.h"
#include "storage/jobs/groups.h"
#include "storage/jobs/home_check.h"
#include "storage/jobs/host_paths.h"
#include "storage/jobs/label_sources.h"
#include "storage/jobs/per_node_volumes.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/volumes/volume_conflicts.h"

namespace storage {
namespace {

constexpr std::chrono::minutes adoptUnusedAfter(5);

bool mentionsDrover(const catalog::LabelList& all) {
  return std::ranges::any_of(all,
                             [](const auto& each) { return each.first.starts_with("io.drover."); });
}

}  // namespace

base::Task<> createEngineVolume(Site& site, std::string definition) {
  const catalog::NodeReply reply = co_await site.context.nodeClient.call(
      site.peers.reachable(site.peers.self()),
      catalog::changeCall("POST", "/volumes/create", std::move(definition)));
  requireDone(reply, "create the volume");
}

base::Task<> provideHome(Site& site, const Volume& volume) {
  return volume.isDirectory() ? provideDirectory(site, volume)
                              : createEngineVolume(site, volume.definition);
}

Adoption::Adoption(Site& site)
    : site_(site),
      chores_(site.context, controller_),
      controller_(
          site.context,
          {.name = "storage-adoption",
           .delay = milliseconds(50),
           .resync = std::chrono::minutes(1)},
          [this] { reconcile(); }, [this] { chores_.clear(); }) {
  auto consider = [this](const cluster::NodeId& owner, bool hasLabels) {
    if (owner != site_.context.nodes.self()) return;
    hasSeenLabels_ = hasSeenLabels_ || hasLabels;
    if (hasSeenLabels_ || !site_.volumes.all().empty()) controller_.wake();
  };
  site.context.feed.on(
      catalog::containerKind, {[consider](const auto& record) {
        const catalog::ContainerFacts& facts = record.value;
        if (facts.volumes.empty() && facts.binds.empty()) return;
        consider(record.owner,
                 mentionsDrover(facts.labels) &&
                     !labels::storageLabelsOf(orchestrator::mapped(facts.labels)).empty());
      }});
  site.context.feed.on(
      catalog::volumeKind,
      {[consider](const auto& record) { consider(record.owner, record.value.hasStoragePolicy); },
       [consider](const cluster::NodeId& owner, const std::string&) { consider(owner, false); }});
  site.volumes.onChange([this] { controller_.wake(); });
}

void Adoption::reconcile() {
  if (!hasSeenLabels_ && site_.volumes.all().empty()) return;
  const std::optional<cluster::Node> self = site_.peers.find(site_.peers.self());
  if (!self || !self->complete) return;
  std::set<std::string> names;
  site_.context.records.eachOfOurs(catalog::volumeKind.prefix, [&](const std::string& key,
                                                                   const auto& record) {
    const std::string& name = *names.insert(key.substr(catalog::volumeKind.prefix.size())).first;
    if (!docker::isAnonymousVolume(name) || site_.volumes.named(name))
      reconcileVolume(name, labelsIn(base::parseJson(record.value)));
  });
  std::erase_if(unusedSince_, [&](const auto& each) { return !names.contains(each.first); });
  std::erase_if(writerLabels_, [this](const auto& each) {
    const Volume* volume = site_.volumes.find(each.first);
    return !volume || !site_.isHome(*volume);
  });
  for (const auto& [id, volume] : site_.volumes.all()) {
    if (volume.isDirectory() && !volume.removed) reconcileDirectory(volume);
    if (volume.kind == Volume::Kind::volume && site_.isHome(volume) &&
        !names.contains(volume.name) && !volume.loss && !site_.volumes.handoverOf(volume))
      chores_.run("check " + volume.name, checkExists(volume), nullptr, std::chrono::seconds(5));
  }
}

void Adoption::followGroup(const Volume& volume) {
  std::optional<std::set<std::string>> companions = writtenTogether(site_, volume);
  if (companions && *companions != volume.companions && !site_.volumes.handoverOf(volume))
    chores_.run("group of " + volume.name, recordCompanions(volume.id, std::move(*companions)));
}

void Adoption::reconcileDirectory(const Volume& volume) {
  if (site_.isHome(volume)) return followGroup(volume);
  if (!site_.peers.find(volume.home) && !volume.holders.contains(site_.peers.self()) &&
      volume.name == directoryName(site_, volume.directory.path))
    chores_.run("reclaim " + volume.name, reclaim(volume), nullptr, std::chrono::seconds(20));
}

void Adoption::reconcileVolume(const std::string& name, const labels::Labels& own) {
  const Volume* volume = site_.volumes.named(name);
  if (volume && !site_.isHome(*volume)) {
    if (!site_.peers.find(volume->home) && !volume->holders.contains(site_.peers.self()) &&
        !volume->handover)
      chores_.run("reclaim " + name, reclaim(*volume), nullptr, std::chrono::seconds(20));
    if (volume->missingCopies.contains(site_.peers.self()) &&
        !volume->isLeftOn(site_.peers.self()) && !site_.volumes.handoverOf(*volume))
      chores_.run("earlier copy of " + name, noteReturnedCopy(*volume), nullptr,
                  std::chrono::seconds(1));
    return;
  }
  std::optional<LabelSource> source = containerLabelsOf(name, volume);
  if (volume) {
    site_.reports.setWarning(volume->id, "labels",
                             !source || source->overruled.empty()
                                 ? ""
                                 : "the storage labels of " + source->overruled +
                                       " differ from the newer ones of " + source->name +
                                       ", and apply only where that has none");
    if (source && source->differsFrom(*volume))
      chores_.run("relabel " + name, relabel(volume->id, std::move(*source)));
    followGroup(*volume);
    return;
  }
  const bool hasOwnPolicy = own.size() > own.count(labels::restoreFromLabel);
  const bool isLeftHere = std::ranges::any_of(site_.volumes.all(), [&](const auto& each) {
    return each.second.name == name && each.second.isLeftOn(site_.peers.self());
  });
  const cluster::NodeId self = site_.context.nodes.self();
  if ((!source && !hasOwnPolicy) || isLeftHere) return;
  if (catalog::volumeFactsOn(site_.context.records, self, name).isPerNode &&
      !mayBecomeHome(site_, name, own))
    return;
  const base::Time now = site_.context.loop.now();
  const base::Time due = unusedSince_.try_emplace(name, now).first->second + adoptUnusedAfter;
  if (now >= due || !volumes::usersOn(site_.context.index, self, name).empty()) {
    chores_.run("adopt " + name, adoptUnlessStale(name), nullptr, std::chrono::seconds(5));
  } else {
    controller_.wakeAt(due);
  }
}

std::vector<User> Adoption::recordedWritersOf(const std::string& name, const Volume* volume) const {
  const cluster::NodeId self = site_.context.nodes.self();
  auto users = volumes::usersOn(site_.context.index, self, name);
  // A task can reach a device from another node than its home.
  if (volume && volume->isExternal && !volume->policy.isShared) {
    for (const cluster::NodeId& node :
         site_.context.objects.holders(docker::ObjectKind::volume, name)) {
      if (node != self)
        std::ranges::copy(volumes::usersOn(site_.context.index, node, name),
                          std::back_inserter(users));
    }
  }
  std::vector<User> writers;
  for (const auto* entry : users) {
    std::optional<User> user = recordedUser(site_, *entry);
    if (user && user->writes(name)) writers.push_back(std::move(*user));
  }
  return writers;
}

// Returns nothing if the volume's labels are to stay as they are.
std::optional<LabelSource> Adoption::containerLabelsOf(const std::string& name,
                                                       const Volume* volume) {
  WriterLabels unadopted;
  WriterLabels* known = &unadopted;
  if (volume) {
    const LabelSource stored{volume->containerLabels, volume->labelSource, volume->project};
    known = &writerLabels_.try_emplace(volume->id, stored).first->second;
  }
  known->observe(recordedWritersOf(name, volume), site_.context.loop.now());
  LabelSource found = known->result();
  if (found.name.empty() ? !volume || volume->labelSource.empty()
                         : !takesContainerLabels(site_, name, found.labels))
    return std::nullopt;
  return found;
}

base::Task<> Adoption::relabel(std::string id, LabelSource source) {
  Directory::Change change = [&](Volume& each) {
    each.containerLabels = source.labels;
    each.labelSource = source.name;
    if (!source.project.empty()) each.project = source.project;
    return site_.isHome(each);
  };
  co_await site_.volumes.update(std::move(id), std::move(change));
}

base::Task<> Adoption::recordCompanions(std::string id, std::set<std::string> companions) {
  Directory::Change change = [&](Volume& each) {
    each.companions = companions;
    return site_.isHome(each);
  };
  co_await site_.volumes.update(std::move(id), std::move(change));
}

// A node that was away must first learn of the objects that exist.
base::Task<> Adoption::adoptUnlessStale(std::string name) {
  const base::Time synced = site_.context.leadership.enteredAt() + std::chrono::seconds(10);
  if (!site_.context.leadership.isSynced(synced))
    throw std::runtime_error("this node has not heard from all others yet");
  if (!catalog::volumeFactsOn(site_.context.records, site_.context.nodes.self(), name).isPerNode) {
    co_await adopt(std::move(name));
    co_return;
  }
  // The replicas of a service create a shared volume on several nodes at once.
  std::function<base::Task<>()> work = [this, &name] { return discardResult(adopt(name)); };
  co_await site_.context.store.withLease("adopt/" + name, "protect volume " + name, work);
}

base::Task<std::string> Adoption::adopt(std::string name, std::optional<Volume> from) {
  const base::KeyedLock::Guard lock = co_await site_.locks.acquire("adopt", name);
  if (const Volume* known = site_.volumes.named(name)) co_return known->id;
  Volume volume = from.value_or(Volume());
  volume.id = catalog::randomId();
  if (volume.backupId.empty()) volume.backupId = volume.id;
  volume.name = name;
  volume.home = site_.peers.self();
  volume.created = base::unixTime();
  if (volume.kind == Volume::Kind::volume) co_await describe(volume);
  co_await site_.context.store.create(storedVolumeKind, volume.id, volume, catalog::Wait::allNodes,
                                      name);
  site_.context.log.info("volume has a storage policy", {{"volume", name}, {"id", volume.id}});
  co_return volume.id;
}

base::Task<> Adoption::describe(Volume& volume) {
  const std::string& name = volume.name;
  const std::optional<std::string> inspection = co_await site_.workers.inspectVolume(name);
  if (!inspection) throw base::ApiError(404, "no such volume: " + name);
  const rapidjson::Document json = base::parseJson(*inspection);
  base::JsonWriter definition;
  definition.object().member("Name", name).member("Driver", base::text(json, "Driver"));
  definition.members("DriverOpts", base::textMap(json, "Options"));
  volume.definition =
      definition.members("Labels", base::textMap(json, "Labels")).endObject().text();
  volume.isExternal =
      base::text(json, "Driver") != "local" || !base::textMap(json, "Options").empty();
  volume.volumeLabels = labelsIn(json);
  const std::map<std::string, std::string> given = base::textMap(json, "Labels");
  if (volume.project.empty()) volume.project = projectOf({given.begin(), given.end()});
  if (std::optional<LabelSource> source = containerLabelsOf(name, nullptr)) {
    if (!source->project.empty()) volume.project = std::move(source->project);
    volume.containerLabels = std::move(source->labels);
    volume.labelSource = std::move(source->name);
  }
}

// A host that leaves and joins again has the same volumes under a new node ID.
base::Task<> Adoption::reclaim(Volume volume) {
  const std::optional<std::string> store =
      co_await site_.workers.inspectVolume(workerName(volume.id));
  if (!store && !volume.policy.isShared)
    throw std::runtime_error("the volume's home has left the cluster, and this is another copy");
  Directory::Change change = [&](Volume& each) {
    if (each.epoch != volume.epoch) return false;
    each.home = site_.peers.self();
    each.epoch++;
    return true;
  };
  co_await site_.volumes.update(volume.id, std::move(change));
}

// A task may have a newer volume of its own under the same name.
base::Task<> Adoption::noteReturnedCopy(Volume volume) {
  const std::string self = site_.peers.self();
  const std::optional<std::string> found = co_await site_.workers.inspectVolume(volume.name);
  const std::string created(base::text(base::parseJson(found.value_or("{}")), "CreatedAt"));
  const bool isUnrelated =
      catalog::volumeFactsOn(site_.context.records, site_.context.nodes.self(), volume.name)
          .isPerNode &&
      docker::parseTime(created) / 1'000'000'000 >= volume.missingCopies.at(self);
  Directory::Change change = [&](Volume& each) { return markCopyReturned(each, self); };
  if (found && !isUnrelated) co_await site_.volumes.update(volume.id, std::move(change));
  const std::chrono::seconds checkAgainAfter(isUnrelated ? 60 : 1);
  co_await base::sleepFor(site_.context.loop, checkAgainAfter);
}

base::Task<> Adoption::checkExists(Volume volume) {
  const std::optional<std::string> exists = co_await site_.workers.inspectVolume(volume.name);
  if (!exists && volume.policy.isShared) co_await createEngineVolume(site_, volume.definition);
  if (!exists && !volume.policy.isShared) co_await checkHome(site_, volume.id);
  co_await base::sleepFor(site_.context.loop, std::chrono::seconds(1));  // for its record
}

base::Task<> Adoption::release(std::string id) {
  const Volume volume = site_.volumes.get(id);
  if (site_.volumes.handoverOf(volume) && site_.peers.find(volume.home))
    throw base::ApiError(409, "remove " + volume.name + ": the volume is being moved");
  const std::vector<Volume> alone{volume};
  std::vector<User> users;
  if (volume.kind == Volume::Kind::volume) users = co_await usersOf(site_, alone);
  if (!users.empty())
    throw base::ApiError(
        409, "remove " + volume.name + ": volume is in use - [" + users.front().id + "]");
  const base::KeyedLock::Guard adopting = co_await site_.locks.acquire("adopt", volume.name);
  Directory::Change remove = [&](Volume& each) {
    markRemoved(each, base::unixTime());
    return each.epoch == volume.epoch;
  };
  const bool isRemoved = co_await site_.volumes.update(id, remove, catalog::Wait::allNodes);
  if (!isRemoved)
    throw base::ApiError(409, "remove " + volume.name + ": the volume has just moved");
  unusedSince_.erase(volume.name);
  co_await site_.workers.unmountVolume(id);
  if (volume.policy.isShared) co_await releaseShared(volume);
}

// Leaves this node's definition for the client's own request.
base::Task<> Adoption::releaseShared(Volume volume) {
  for (const cluster::Node& node : site_.context.nodes.nodes()) {
    if (node.self || !node.up) continue;
    const catalog::NodeReply reply = co_await site_.context.nodeClient.call(
        node, catalog::changeCall("DELETE", "/volumes/" + base::encodeQueryValue(volume.name)));
    if (reply.status != 404) requireDone(reply, "remove volume " + volume.name);
  }
}

}  // namespace storage
