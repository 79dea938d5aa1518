#include "storage/jobs/users.h"

#include <algorithm>

#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/container_spec.h"
#include "docker/internal_objects.h"
#include "docker/mount_source.h"
#include "labels/decode.h"
#include "storage/jobs/followers.h"
#include "storage/jobs/groups.h"
#include "storage/jobs/shared_users.h"
#include "storage/jobs/stop_markers.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/volumes/volume_conflicts.h"

namespace storage {
namespace {

constexpr size_t maxUserList = 64 * 1024 * 1024;
constexpr milliseconds checkStoppedEvery(50);
constexpr std::chrono::minutes tasksStopWithin(10);

bool hasName(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

void addDirectories(const std::vector<const Volume*>& directories, User& user) {
  for (const Volume* directory : directories) {
    bool hasPart = false, hasWhole = false;
    for (const BindMount& bind : user.binds) {
      const Overlap overlap = overlapOf(*directory, bind.source);
      if (overlap == Overlap::inside)
        (pathInside(directory->directory, bind.source).empty() ? hasWhole : hasPart) = true;
      if (overlap == Overlap::none || (overlap == Overlap::contains && !bind.isWritable)) continue;
      user.mounted.push_back(directory->name);
      if (!bind.isWritable) continue;
      (overlap == Overlap::inside ? user.written : user.reached).push_back(directory->name);
      if (overlap == Overlap::inside) user.paths.emplace(directory->name, bind.target);
    }
    if (hasPart && !hasWhole) user.partial.insert(directory->name);
  }
}

User listedUser(const cluster::Node& node, const rapidjson::Value& entry,
                const std::vector<const Volume*>& directories) {
  const std::map<std::string, std::string> given = base::textMap(entry, "Labels");
  User user{node,
            std::string(base::text(entry, "Id")),
            "",
            std::string(base::text(entry, "State")),
            {given.begin(), given.end()},
            static_cast<int64_t>(base::number(entry, "Created")),
            {}};
  for (const std::string& name : base::texts(entry, "Names")) {
    if (name.rfind('/') == 0) user.name = name.substr(1);
  }
  for (const rapidjson::Value& mount : base::elements(entry, "Mounts")) {
    if (base::text(mount, "Type") == "bind")
      user.binds.push_back({docker::cleanSource(base::text(mount, "Source")),
                            docker::cleanSource(base::text(mount, "Destination")),
                            base::isTrue(mount, "RW")});
    if (base::text(mount, "Type") != "volume") continue;
    user.mounted.emplace_back(base::text(mount, "Name"));
    if (!base::isTrue(mount, "RW")) continue;
    const std::string& name = user.written.emplace_back(base::text(mount, "Name"));
    user.paths[name] = base::text(mount, "Destination");
  }
  addDirectories(directories, user);
  return user;
}

base::Task<std::vector<User>> usersOn(Site& site, cluster::Node node,
                                      std::vector<std::string> names) {
  // The engine cannot filter by the source of a bind mount.
  const bool areVolumes =
      std::ranges::none_of(names, [](const std::string& each) { return each.contains('/'); });
  const std::string filters =
      areVolumes ? base::JsonWriter().object().members("volume", names).endObject().text() : "{}";
  base::HttpCall call =
      base::httpGet("/containers/json?all=1&filters=" + base::encodeQueryValue(filters),
                    catalog::changeTimeout, maxUserList);
  const catalog::NodeReply reply = co_await site.context.nodeClient.call(node, std::move(call));
  requireDone(reply, "list containers");
  std::vector<User> users;
  const rapidjson::Document list = base::parseJson(reply.body);
  const std::vector<const Volume*> directories = site.volumes.directoriesOn(node.id.text());
  for (const rapidjson::Value& each : base::elements(list)) {
    User user = listedUser(node, each, directories);
    if (!areVolumes && std::ranges::find_first_of(user.mounted, names) == user.mounted.end())
      continue;
    if (!docker::isInternalName(user.name)) users.insert(users.begin(), std::move(user));
  }
  co_return users;
}

std::optional<docker::CreateRequest> specOf(const Site& site,
                                            const catalog::ContainerIndex::Entry& entry) {
  const cluster::Record* spec =
      site.context.records.find(entry.second.owner, catalog::specRecordOf(entry.first));
  return spec ? std::optional(docker::CreateRequest(spec->value)) : std::nullopt;
}

std::string whyContainerStays(const Site& site, const catalog::ContainerIndex::Entry& entry) {
  const std::optional<docker::CreateRequest> spec = specOf(site, entry);
  if (!spec) return "its spec is not available";
  if (site.context.index.globals().contains(entry.first)) return "it is global";
  if (std::ranges::any_of(entry.second.volumes, docker::isAnonymousVolume))
    return "it has an anonymous volume; give that volume a name";
  return orchestrator::tiedToHost(*spec, false);
}

// Adds a container and its local volumes.
void addToCargo(const Site& site, const catalog::ContainerIndex::Entry& entry, Cargo& cargo) {
  const auto& [id, facts] = entry;
  std::string obstacle;
  if (orchestrator::isTask(facts.labels)) {
    cargo.tasks.push_back(id);
  } else {
    const bool isWanted =
        site.context.records.find(facts.owner, std::string(wantedRecords) + id) != nullptr;
    cargo.containers.push_back({id, facts.running || isWanted || hasStoppedRecord(site, entry)});
    obstacle = whyContainerStays(site, entry);
    if (cargo.obstacle.empty()) cargo.lacksSpec = !specOf(site, entry);
  }
  for (const std::string& name : facts.volumes) {
    const catalog::VolumeFacts volume =
        catalog::volumeFactsOn(site.context.records, facts.owner, name);
    const Volume* managed = site.volumes.named(name);
    if (docker::isAnonymousVolume(name) || volume.isShared ||
        (managed && managed->policy.isShared) ||
        (orchestrator::isTask(facts.labels) && volume.isPerNode &&
         (!managed || volume.isExternal)) ||
        hasName(cargo.volumes, name))
      continue;
    if (volume.isExternal)
      obstacle = "its volume " + name + " has a driver or driver options, and lacks the label " +
                 labels::sharedVolumeLabel + "=true";
    cargo.volumes.push_back(name);
  }
  if (!obstacle.empty() && cargo.obstacle.empty())
    cargo.obstacle = "container " + orchestrator::calledName(entry) + " cannot move: " + obstacle;
}

}  // namespace

bool User::writes(const std::string& volume) const {
  return hasName(written, volume);
}

std::vector<const catalog::ContainerIndex::Entry*> recordedUsersOn(const Site& site,
                                                                   const cluster::NodeId& node,
                                                                   const std::string& name) {
  const Volume* volume = site.volumes.named(name);
  if (!volume || !volume->isDirectory()) return volumes::usersOn(site.context.index, node, name);
  std::vector<const catalog::ContainerIndex::Entry*> users;
  const auto isInside = [volume](const std::string& source) {
    return overlapOf(*volume, docker::cleanSource(source)) == Overlap::inside;
  };
  for (const auto& [id, entry] : site.context.index.of(node)) {
    if (volume->home == node.text() && std::ranges::any_of(entry->second.binds, isInside))
      users.push_back(entry);
  }
  return users;
}

std::vector<std::string> namesMountedBy(const Site& site,
                                        const catalog::ContainerIndex::Container& container) {
  std::vector<std::string> names = container.volumes;
  for (const Volume* directory : site.volumes.directoriesOn(container.owner.text())) {
    if (std::ranges::any_of(container.binds, [directory](const std::string& source) {
          return overlapOf(*directory, docker::cleanSource(source)) == Overlap::inside;
        }))
      names.push_back(directory->name);
  }
  return names;
}

base::Task<std::vector<User>> usersHere(Site& site, std::vector<std::string> names) {
  return usersOn(site, site.peers.reachable(site.peers.self()), std::move(names));
}

base::Task<std::vector<User>> usersOf(Site& site, std::vector<Volume> volumes) {
  std::vector<std::string> names;
  bool isShared = false;
  for (const Volume& each : volumes) {
    names.push_back(each.name);
    isShared = isShared || each.policy.isShared;
  }
  std::vector<User> all;
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    if (!node.self && !(isShared && node.up)) continue;
    const std::vector<User> users = co_await usersOn(site, node, names);
    all.insert(all.end(), users.begin(), users.end());
  }
  co_return all;
}

base::Task<std::vector<User>> writersOf(Site& site, std::vector<Volume> volumes) {
  std::vector<User> users = co_await usersOf(site, volumes);
  std::erase_if(users, [&](const User& user) {
    return !user.isActive() || std::ranges::none_of(volumes, [&](const Volume& each) {
      return user.writes(each.name) || hasName(user.reached, each.name);
    });
  });
  co_return users;
}

std::optional<User> recordedUser(const Site& site, const catalog::ContainerIndex::Entry& entry) {
  const cluster::Record* record = site.context.records.find(
      entry.second.owner, std::string(catalog::containerRecords) + entry.first);
  if (!record) return std::nullopt;
  return listedUser(catalog::NodeClient::here(), base::parseJson(record->value),
                    site.volumes.directoriesOn(entry.second.owner.text()));
}

std::vector<std::string> idsOf(const std::vector<Volume>& volumes) {
  std::vector<std::string> ids;
  ids.reserve(volumes.size());
  for (const Volume& each : volumes) ids.push_back(each.id);
  return ids;
}

std::vector<std::string> stoppableUsersHere(const Site& site, const std::string& name) {
  std::vector<std::string> ids;
  for (const auto* entry : recordedUsersOn(site, site.context.nodes.self(), name)) {
    if (!entry->second.running || orchestrator::isTask(entry->second.labels)) continue;
    const std::optional<docker::CreateRequest> spec = specOf(site, *entry);
    if (spec && !spec->removesItself()) ids.push_back(entry->first);
  }
  return ids;
}

base::Task<> stopUsers(Site& site, std::vector<Volume> volumes, std::vector<Follower> containers) {
  co_await stopFollowers(site, containers);
  for (const base::Time until = site.context.loop.now() + tasksStopWithin;;) {
    const std::vector<User> users = co_await usersOf(site, volumes);
    const auto active = std::ranges::find_if(users, &User::isActive);
    if (active == users.end()) co_return co_await refuseUnreachableUsers(site, volumes, Use::any);
    // An engine's list can show a container as running just after its stop.
    const bool isExpected =
        active->isTask() || std::ranges::contains(containers, Follower{active->id, true});
    if (!isExpected || site.context.loop.now() > until)
      throw base::ApiError(409, "container " + active->name + " is still using the volume");
    co_await base::sleepFor(site.context.loop, checkStoppedEvery);
  }
}

base::Task<> requireRestartable(Site& site, std::vector<User> users) {
  for (const User& each : users) {
    if (!each.isActive()) continue;
    const catalog::NodeReply reply = co_await site.context.nodeClient.inspect(each.node, each.id);
    if (base::isTrue(base::child(base::parseJson(reply.body), "HostConfig"), "AutoRemove"))
      throw base::ApiError(409, "container " + each.name +
                                    " would have to stop, and was started with --rm, so the engine "
                                    "would remove it; stop it yourself, or run it without --rm");
  }
}

void refuseTaskAbove(const User& user, const std::vector<Volume>& volumes) {
  const auto service = user.labels.find("com.docker.swarm.service.name");
  if (service == user.labels.end() || !user.isTask() || !user.isActive()) return;
  for (const Volume& each : volumes) {
    if (hasName(user.reached, each.name) && !user.writes(each.name))
      throw base::ApiError(
          409, "service " + service->second + " mounts a directory above " + each.name +
                   ", and a restore cannot stop it; stop its stack or scale it to 0 first");
  }
}

void refuseJobTask(const Site& site, const catalog::ContainerIndex::Entry& user) {
  const std::string* id = catalog::findLabel(user.second.labels, "com.docker.swarm.service.id");
  const services::Service* service = id ? site.services.directory.service(*id).object : nullptr;
  if (user.second.running && service && services::isJob(service->asked.mode))
    throw base::ApiError(409, "job " + service->asked.name +
                                  " is running and uses the data; try again when it has ended");
}

void refuseUnboundTask(const Site& site, const catalog::ContainerIndex::Entry& user,
                       const Volume& volume) {
  refuseJobTask(site, user);
  const std::optional<services::Task> task = services::taskOf(user.first, user.second, {});
  if (!task || !user.second.running) return;
  const services::Service* service = site.services.directory.service(task->service).object;
  if (service &&
      !hasName(site.services.volumeHomes.localVolumesOf(*service, *task).single, volume.name))
    throw base::ApiError(409, "service " + service->asked.name + " uses volume " + volume.name +
                                  ", and a restore cannot stop it; stop its stack or scale it "
                                  "to 0 first, or restore with --to");
}

base::Task<> requireOwnRecords(Site& site) {
  co_await site.context.publisher.published();
  const cluster::Node self = site.peers.reachable(site.peers.self());
  if (!self.complete)
    throw base::ApiError(
        503, "node " + self.name + " has not listed its containers yet; try again in a moment");
}

Cargo cargoOf(const Site& site, const Volume& volume) {
  Cargo cargo{.volumes = {volume.name}, .containers = {}, .tasks = {}, .obstacle = {}};
  const std::optional<cluster::NodeId> home = cluster::NodeId::parse(volume.home);
  std::vector<orchestrator::Unit> units;
  if (home && site.peers.find(volume.home)) units = site.orchestrator.relocation.unitsOn(*home);
  auto entryOf = [&](const std::string& id) -> auto& {
    return *site.context.index.find(id).entry;
  };
  for (orchestrator::Unit& unit : units) {
    std::erase_if(unit, [&](const std::string& id) {
      return orchestrator::isTask(entryOf(id).second.labels) && !entryOf(id).second.running;
    });
  }
  std::erase(units, orchestrator::Unit());
  std::ranges::stable_sort(units, {},
                           [&](const auto& unit) { return entryOf(unit[0]).second.created; });
  for (size_t next = 0; next < cargo.volumes.size(); next++) {
    const std::string name = cargo.volumes[next];
    for (orchestrator::Unit& unit : units) {
      auto mounts = [&](const std::string& id) {
        return hasName(entryOf(id).second.volumes, name);
      };
      if (std::ranges::none_of(unit, mounts)) continue;
      for (const std::string& id : std::exchange(unit, {})) addToCargo(site, entryOf(id), cargo);
    }
    // The container that joined the volumes may be removed for now, or gone with the disk.
    const Volume* managed = site.volumes.named(name);
    if (!managed) continue;
    for (const Volume* each : companionsOf(site, *managed)) {
      if (!each->isExternal && !hasName(cargo.volumes, each->name))
        cargo.volumes.push_back(each->name);
    }
  }
  std::ranges::sort(cargo.volumes);
  return cargo;
}

std::string whyCargoDoesNotFit(Site& site, const Cargo& cargo, const std::string& node) {
  const auto hasOtherCopy = [&](const std::string& name) {
    const std::optional<cluster::NodeId> id = cluster::NodeId::parse(node);
    const Volume* volume = site.volumes.named(name);
    return id && volume && volume->home != node && !volume->isLeftOn(node) &&
           catalog::volumeFactsOn(site.context.records, *id, name).isPerNode;
  };
  if (const auto name = std::ranges::find_if(cargo.volumes, hasOtherCopy);
      name != cargo.volumes.end())
    return "node " + site.peers.nameOf(node) + " has another volume that is named " + *name +
           "; if you do not need it, run \"docker volume rm " + site.peers.nameOf(node) + "/" +
           *name + "\"";
  std::vector<std::string> ids = cargo.tasks;
  for (const Follower& each : cargo.containers) ids.push_back(each.id);
  labels::Resources reserved;
  for (const std::string& id : ids) {
    const catalog::ContainerIndex::Entry* entry = site.context.index.find(id).entry;
    std::optional<docker::CreateRequest> spec = entry ? specOf(site, *entry) : std::nullopt;
    if (!spec) continue;
    const std::string* serviceId =
        catalog::findLabel(entry->second.labels, "com.docker.swarm.service.id");
    const services::Service* service =
        serviceId ? site.services.directory.service(*serviceId).object : nullptr;
    spec->dropPublishAddresses(
        site.scheduler.publishAddresses(std::string(entry->second.owner.text())));
    labels::Policy policy = service ? site.services.tasks.policyOf(*service, services::Task())
                                    : labels::decode(*spec).policy;
    policy.replaces = id;
    policy.losesVolumes = true;
    policy.containers.clear();
    policy.reserve = reserved += policy.reserve;
    const std::string name = orchestrator::calledName(*entry);
    const scheduler::Placement placement =
        site.scheduler.place(policy, catalog::movingName(name, id), true, false, node);
    if (!placement.candidates.empty()) continue;
    const auto rejection = std::ranges::find(placement.rejected, node, &scheduler::Rejection::id);
    return "container " + name + " cannot run on node " + site.peers.nameOf(node) + ": " +
           (rejection == placement.rejected.end() ? placement.why : rejection->message);
  }
  return {};
}

}  // namespace storage
