#include "storage/jobs/groups.h"

#include <algorithm>

#include "base/wall_clock.h"
#include "cluster/catalog/volume_record.h"
#include "docker/mount_source.h"
#include "storage/jobs/label_sources.h"
#include "storage/model/plan.h"
#include "workloads/volumes/volume_conflicts.h"

namespace storage {
namespace {

// A task leaves its device behind when it follows another volume, so the two form no group.
bool staysBehind(const Volume& device, const Volume& other) {
  return device.isExternal && other.policy.moves &&
         (device.isDirectory() || device.definition.contains(catalog::perNodeVolumeLabel));
}

bool mayShareContainers(const Volume& one, const Volume& other) {
  return !other.removed && one.home == other.home && !one.policy.isShared &&
         !other.policy.isShared && !staysBehind(one, other) && !staysBehind(other, one);
}

bool hasSnapshots(const Volume& volume) {
  return volume.policy.replicas > 0 || volume.policy.consistency != labels::Consistency::pause;
}

// Files that are read while they change gain nothing from the schedule of a database.
bool joinsByContainer(const Volume& one, const Volume& other) {
  auto isReadLive = [](const Volume& each) {
    return each.policy.consistency == labels::Consistency::none;
  };
  return hasSnapshots(other) && !other.policy.isAlone && isReadLive(one) == isReadLive(other);
}

// `neighbors` returns the volumes that one joins directly.
template <class Neighbors>
std::vector<Volume> closureOf(const Volume& volume, Neighbors neighbors) {
  std::vector<const Volume*> found{&volume};
  for (size_t next = 0; next < found.size(); next++) {
    for (const Volume* other : neighbors(*found[next])) {
      if (!std::ranges::contains(found, other->id, &Volume::id)) found.push_back(other);
    }
  }
  std::vector<Volume> group;
  group.reserve(found.size());
  for (const Volume* each : found) group.push_back(*each);
  std::ranges::sort(group, {}, &Volume::id);
  return group;
}

// Returns whether the task has ended, and its slot has one on this node that runs or is newer.
bool isReplacedTask(const Site& site, const User& user) {
  if (!user.isEndedTask()) return false;
  const std::string slot = user.slot() + ".";
  return std::ranges::any_of(site.context.index.of(site.context.nodes.self()), [&](auto& each) {
    const catalog::ContainerFacts& other = each.second->second;
    const std::string* name = catalog::findLabel(other.labels, "com.docker.swarm.task.name");
    return name && name->starts_with(slot) && (other.running || other.created > user.created);
  });
}

// Returns the directories that the container joins to no group: those of which it mounts only a
// part, and all those of a task that has been replaced, because its successor may mount others.
std::set<std::string> ungroupedDirectoriesOf(const Site& site,
                                             const catalog::ContainerIndex::Entry& entry) {
  const std::optional<User> user =
      entry.second.binds.empty() ? std::nullopt : recordedUser(site, entry);
  if (!user) return {};
  if (!isReplacedTask(site, *user)) return user->partial;
  std::set<std::string> all(user->mounted.begin(), user->mounted.end());
  std::erase_if(all, [&site](const std::string& name) {
    const Volume* volume = site.volumes.named(name);
    return !volume || !volume->isDirectory();
  });
  return all;
}

// Returns the names of the volumes that each of its writers on this node writes to.
std::optional<std::set<std::string>> writtenNames(const Site& site, const Volume& volume) {
  std::optional<std::set<std::string>> names;
  for (const auto* entry : recordedUsersOn(site, site.context.nodes.self(), volume.name)) {
    const std::optional<User> user = recordedUser(site, *entry);
    if (!user || !user->writes(volume.name)) continue;
    if (!names) names.emplace();
    const std::set<std::string> apart = ungroupedDirectoriesOf(site, *entry);
    for (const std::string& each : user->written) {
      if (!apart.contains(each) && !apart.contains(volume.name)) names->insert(each);
    }
  }
  if (names) names->erase(volume.name);
  return names;
}

// A container that copies or inspects files while the application is removed does not end a group.
bool hasOnlyHelpers(const Site& site, const Volume& volume) {
  constexpr int64_t helperSeconds = 3600;
  return std::ranges::all_of(recordedUsersOn(site, site.context.nodes.self(), volume.name),
                             [&](const auto* entry) {
                               const std::optional<User> user = recordedUser(site, *entry);
                               return !user || !user->writes(volume.name) ||
                                      (labels::storageLabelsOf(user->labels).empty() &&
                                       !user->labels.contains(labels::snapshotPathsLabel) &&
                                       projectOf(user->labels).empty() &&
                                       base::unixTime() < user->created + helperSeconds);
                             });
}

// A volume that is restored under its name has a new ID, so its companions name its backup ID.
const Volume* companionWithId(const Site& site, const std::string& id) {
  const Volume* volume = site.volumes.find(id);
  if (!volume || volume->removed) volume = withBackupId(site, volume ? volume->backupId : id);
  return volume && !volume->removed ? volume : nullptr;
}

}  // namespace

std::vector<Volume> groupOf(const Site& site, const Volume& volume) {
  return closureOf(volume, [&site](const Volume& each) {
    const auto users = recordedUsersOn(site, site.context.nodes.self(), each.name);
    std::vector<const Volume*> others =
        users.empty() ? companionsOf(site, each) : std::vector<const Volume*>();
    for (const auto* user : users) {
      const std::set<std::string> apart = ungroupedDirectoriesOf(site, *user);
      if (apart.contains(each.name)) continue;
      for (const std::string& name : namesMountedBy(site, user->second)) {
        const Volume* other = site.volumes.named(name);
        if (other && !apart.contains(name) && site.isHome(*other) &&
            mayShareContainers(each, *other))
          others.push_back(other);
      }
    }
    return others;
  });
}

std::optional<std::set<std::string>> writtenTogether(const Site& site, const Volume& volume) {
  const std::optional<std::set<std::string>> names = writtenNames(site, volume);
  if (!names) return std::nullopt;
  std::set<std::string> ids;
  for (const std::string& name : *names) {
    const Volume* other = site.volumes.named(name);
    if (other && mayShareContainers(volume, *other)) ids.insert(other->id);
  }
  if (!hasOnlyHelpers(site, volume)) return ids;
  for (const Volume* each : companionsOf(site, volume)) ids.insert(each->id);
  return ids;
}

std::vector<const Volume*> companionsOf(const Site& site, const Volume& volume) {
  std::vector<const Volume*> all;
  auto meansThis = [&](const std::string& id) {
    const Volume* named = companionWithId(site, id);
    return id == volume.id || (named && named->id == volume.id);
  };
  for (const std::string& id : volume.companions) {
    const Volume* other = companionWithId(site, id);
    if (other && std::ranges::any_of(other->companions, meansThis) &&
        mayShareContainers(volume, *other))
      all.push_back(other);
  }
  return all;
}

bool awaitsCompanions(const Site& site, const Volume& volume) {
  constexpr int64_t longestWait = int64_t{24} * 3600;
  return !volume.restoredFrom.empty() && base::unixTime() < volume.created + longestWait &&
         site.reports.of(volume).lastSnapshot == 0 && !writtenNames(site, volume) &&
         std::ranges::any_of(volume.companions,
                             [&](const std::string& id) { return !companionWithId(site, id); });
}

std::vector<std::string> linksOf(const Site& site, const Volume& volume) {
  std::vector<std::string> links{volume.id};
  for (const Volume* each : companionsOf(site, volume)) links.push_back(each->id);
  if (const std::optional<cluster::NodeId> home = cluster::NodeId::parse(volume.home)) {
    for (const auto* user : recordedUsersOn(site, *home, volume.name)) links.push_back(user->first);
  }
  return links;
}

std::vector<Volume> snapshotGroupOf(const Site& site, const Volume& volume) {
  if (volume.policy.isAlone || volume.removed || !hasSnapshots(volume)) return {volume};
  return closureOf(volume, [&site](const Volume& each) {
    std::vector<const Volume*> others = companionsOf(site, each);
    if (const auto ids = site.isHome(each) ? writtenTogether(site, each) : std::nullopt) {
      others.clear();
      for (const std::string& id : *ids) others.push_back(site.volumes.find(id));
    }
    std::erase_if(others, [&](const Volume* other) { return !joinsByContainer(each, *other); });
    if (each.policy.group.empty()) return others;
    for (const auto& [id, other] : site.volumes.all()) {
      if (!other.removed && other.policy.group == each.policy.group &&
          other.project == each.project && hasSnapshots(other))
        others.push_back(&other);
    }
    return others;
  });
}

std::vector<std::string> volumesLeftOut(const Site& site, const Volume& volume) {
  std::vector<std::string> sentences;
  for (const std::string& name : writtenNames(site, volume).value_or(std::set<std::string>())) {
    const Volume* other = site.volumes.named(name);
    if (!docker::isAnonymousVolume(name) &&
        !(other && (hasSnapshots(*other) || other->policy.isShared)))
      sentences.push_back("a container of volume " + volume.name + " also writes to volume " +
                          name + ", which has no storage policy and is not in the snapshot");
  }
  return sentences;
}

std::vector<const Volume*> awaitedByRestore(const Site& site, const Volume& volume) {
  std::vector<const Volume*> awaited;
  if (!volume.restore) return awaited;
  for (const std::string& id : volume.restore->volumes) {
    const Volume* other = site.volumes.find(id);
    if (other && restorePeerOf(volume, *other) != RestorePeer::ready) awaited.push_back(other);
  }
  return awaited;
}

base::Task<> warnOfCoveredDirectories(Site& site, std::vector<Volume> volumes) {
  const std::vector<User> writers = co_await writersOf(site, volumes);
  for (const Volume& volume : volumes) {
    std::string warning;
    for (const User& writer : writers) {
      if (!writer.paths.contains(volume.name)) continue;
      for (const auto& [other, path] : writer.paths) {
        if (docker::isAnonymousVolume(other) &&
            path.starts_with(writer.paths.at(volume.name) + "/"))
          warning = "container " + writer.name + " keeps " + path +
                    " in an anonymous volume, which is not protected; mount a named volume there";
      }
    }
    site.reports.setWarning(volume.id, "covered directory", warning);
  }
}

const Volume* withBackupId(const Site& site, const std::string& backupId) {
  const Volume* found = nullptr;
  for (const auto& [id, each] : site.volumes.all()) {
    if (each.backupId != backupId) continue;
    if (!each.removed) return &each;
    if (!found || each.removed > found->removed) found = &each;
  }
  return found;
}

std::map<std::string, std::vector<std::string>> idsByHome(const std::vector<Volume>& volumes) {
  std::map<std::string, std::vector<std::string>> ids;
  for (const Volume& each : volumes) ids[each.home].push_back(each.id);
  return ids;
}

std::string namesOf(const std::vector<Volume>& volumes) {
  std::vector<std::string> names;
  names.reserve(volumes.size());
  for (const Volume& each : volumes) names.push_back(each.name);
  return volumes::inWords(std::move(names));
}

}  // namespace storage
