#include "storage/jobs/directory_adoption.h"

#include "base/digest.h"
#include "base/wall_clock.h"
#include "cluster/catalog/unprotected.h"
#include "docker/mount_source.h"
#include "labels/protected_label.h"
#include "labels/words.h"
#include "storage/jobs/label_sources.h"
#include "storage/jobs/linked_sources.h"
#include "storage/jobs/volume_access.h"

namespace storage {
namespace {

constexpr std::string_view unprotectedRecords = "unprotected/";
constexpr std::chrono::minutes examineAgainAfter(10);

std::string unprotectedKey(const std::string& path) {
  return std::string(unprotectedRecords) + base::sha256(path).substr(0, 24);
}

bool isPrivileged(const Site& site, const User& user) {
  catalog::ProtectedObjects* objects = site.context.restrictions.protectedObjects;
  return objects && site.context.restrictions.hasDeployers &&
         (user.labels.contains(labels::protectedLabel) || objects->isPrivileged(user.id));
}

bool namesTarget(const labels::Labels& given) {
  return given.contains(labels::backupTargetLabel);
}

// Returns the container whose labels apply for each label source and slot on this node. Slots can
// have different directories.
std::map<std::pair<std::string, std::string>, User> currentUsersOfBinds(const Site& site) {
  std::map<std::pair<std::string, std::string>, User> current;
  std::set<std::string> live;
  for (const auto& [id, entry] : site.context.index.of(site.context.nodes.self())) {
    // The engine creates a missing directory when the container starts.
    if (entry->second.state == "created" || entry->second.binds.empty()) continue;
    const std::optional<User> user = recordedUser(site, *entry);
    if (!user || isOneOff(user->labels)) continue;
    const std::string source = sourceNameOf(user->labels, user->name);
    if (!user->isEndedTask()) live.insert(source);
    User& known = current.emplace(std::pair(source, user->slot()), *user).first->second;
    if (user->supersedes(known)) known = *user;
  }
  std::erase_if(current, [&live](const auto& each) {
    return each.second.isEndedTask() && live.contains(each.first.first);
  });
  return current;
}

void requireWritableForLabels(const Site& site, const Volume& directory,
                              const std::string& source) {
  try {
    requireGrantedDirectory(site, directory, true);
  } catch (const base::ApiError& error) {
    throw base::ApiError(403, "the storage labels of " + source +
                                  " do not apply, because a member could have created it, and " +
                                  error.what() +
                                  "; an admin can give it the label io.drover.protected=true");
  }
}

}  // namespace

std::vector<UnprotectedDirectory> unprotectedDirectories(const Site& site) {
  std::vector<UnprotectedDirectory> all;
  if (!site.context.nodes.clustered()) return all;
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    site.context.records.eachOf(node.id, unprotectedRecords, [&](const auto&, const auto& record) {
      const rapidjson::Document json = base::parseJson(record.value);
      all.push_back({std::string(base::text(json, "Name")), std::string(base::text(json, "Reason")),
                     base::isTrue(json, "Skipped")});
    });
  }
  return all;
}

DirectoryAdoption::DirectoryAdoption(Site& site, Adoption& adoption)
    : site_(site),
      adoption_(adoption),
      chores_(site.context, controller_),
      controller_(
          site.context,
          {.name = "storage-directories",
           .delay = milliseconds(50),
           .resync = std::chrono::minutes(1)},
          [this] { reconcile(); },
          [this] {
            chores_.clear();
            examined_.clear();
            published_.clear();
          }) {
  const auto wake = [this](const cluster::NodeId& owner) {
    if (owner == site_.context.nodes.self() &&
        (hasSeenLabel_ || !site_.volumes.directoriesOn(owner.text()).empty()))
      controller_.wake();
  };
  site.context.feed.on(catalog::containerKind,
                       {[this, wake](const auto& record) {
                          if (catalog::findLabel(record.value.labels, labels::snapshotPathsLabel))
                            hasSeenLabel_ = true;
                          if (record.value.binds.empty()) return;
                          if (record.owner == site_.context.nodes.self())
                            noteState(record.name, record.value);
                          wake(record.owner);
                        },
                        [this, wake](const cluster::NodeId& owner, const std::string& id) {
                          running_.erase(id);
                          wake(owner);
                        }});
  site.volumes.onChange([this] { controller_.wake(); });
}

// The engine follows links and mounts when a container starts.
void DirectoryAdoption::noteState(const std::string& id, const catalog::ContainerFacts& facts) {
  if (!facts.running) running_.erase(id);
  if (!facts.running || !running_.insert(id).second) return;
  for (const std::string& each : facts.binds) {
    const std::string source = docker::cleanSource(each);
    site_.realSources.erase(source);
    if (examined_.contains(source)) examined_[source].until = site_.context.loop.now();
  }
}

// A further container on a directory must not replace the policy that it has.
void DirectoryAdoption::prefer(Wanted& known, Wanted other, const Volume* object) {
  const auto rankOf = [object](const Wanted& each) {
    return std::tuple(each.isPrivileged, each.isWriter,
                      object && object->labelSource == each.source.name, each.created);
  };
  if (rankOf(other) > rankOf(known)) std::swap(known, other);
  if (other.source.name != known.source.name && other.source.labels != known.source.labels)
    known.source.overruled = other.source.name;
  if (known.source.overruled.empty()) known.source.overruled = other.source.overruled;
  if (known.wantsBackups.empty()) known.wantsBackups = other.wantsBackups;
  known.competitors.merge(other.competitors);
  if (other.source.name != known.source.name) known.competitors.insert(other.source.name);
}

DirectoryAdoption::Survey DirectoryAdoption::survey() const {
  Survey found;
  for (const auto& [id, entry] : site_.context.index.of(site_.context.nodes.self())) {
    if (entry->second.state != "created" || entry->second.binds.empty()) continue;
    const std::optional<User> user = recordedUser(site_, *entry);
    if (user && !isOneOff(user->labels))
      found.starting.insert(sourceNameOf(user->labels, user->name));
  }
  for (const auto& [place, user] : currentUsersOfBinds(site_)) {
    const std::string& source = place.first;
    found.sources[source].push_back(user);
    std::vector<std::string> earlier;
    for (SelectedDirectory& each : selectedDirectories(user.labels, user.binds)) {
      const auto writesIt = [&each](const BindMount& bind) {
        return bind.isWritable && bind.source == each.source;
      };
      Wanted wanted{{std::move(each.labels), source, projectOf(user.labels)},
                    user.id,
                    each.isExplicit,
                    isPrivileged(site_, user),
                    std::ranges::any_of(user.binds, writesIt),
                    user.created};
      if (namesTarget(wanted.source.labels)) wanted.wantsBackups = source;
      for (const std::string& other : earlier) {
        if (docker::isWithin(each.source, other)) wanted.outer.push_back(other);
      }
      earlier.push_back(each.source);
      Wanted& known = found.wanted.emplace(each.source, wanted).first->second;
      prefer(known, std::move(wanted), objectAt(each.source));
    }
  }
  return found;
}

const Volume* DirectoryAdoption::objectAt(const std::string& path) const {
  const auto examined = examined_.find(path);
  for (const Volume* each : site_.volumes.directoriesOn(site_.peers.self())) {
    const HostDirectory& place = each->directory;
    const auto link = place.links.find(path);
    if (place.path == path || place.realPath == path ||
        (link != place.links.end() && link->second == place.realPath) ||
        (examined != examined_.end() && examined->second.realPath == place.realPath))
      return each;
  }
  return nullptr;
}

std::string DirectoryAdoption::selectorOf(const Volume& directory) const {
  for (const auto& [path, wanted] : survey().wanted) {
    const Volume* object = objectAt(path);
    if (object && object->id == directory.id) return wanted.source.name;
  }
  return {};
}

// Returns the ID of a container that has given up a directory which its predecessor selected. One
// that mounts another path does not count, because it may be another slot, or have a typo.
std::string DirectoryAdoption::deselectingContainerOf(const Volume& directory,
                                                      const Survey& found) const {
  const auto source = found.sources.find(directory.labelSource);
  if (source == found.sources.end()) return {};
  const auto isOfDirectory = [&](const BindMount& bind) {
    return objectAt(bind.source) == &directory;
  };
  for (const User& each : source->second) {
    if (!each.labels.contains(labels::snapshotPathsLabel) ||
        std::ranges::any_of(each.binds, isOfDirectory))
      return each.id;
  }
  return {};
}

// A directory that is lost, and that its container no longer mounts, was probably renamed. It
// leaves its group, whose other members would get no snapshots.
DirectoryAdoption::Wanted DirectoryAdoption::wantedForUnselected(const Volume& directory,
                                                                 const Survey& found) const {
  Wanted wanted;
  wanted.container = deselectingContainerOf(directory, found);
  const auto source = found.sources.find(directory.labelSource);
  if (!wanted.container.empty() || !directory.loss || source == found.sources.end()) return wanted;
  labels::Labels kept = directory.containerLabels;
  const auto group = kept.find("io.drover.snapshot.group");
  if (group == kept.end() || labels::meansOff(group->second)) return wanted;
  kept.erase(group);
  return {{std::move(kept), directory.labelSource, directory.project}, source->second.front().id};
}

// A stack and a Compose project remove and start their containers one by one. The labels that were
// overruled must not take over in between, because they would then count as the first.
bool DirectoryAdoption::mustWaitToTakeOver(const Volume& directory, const Wanted& wanted,
                                           const Survey& found) {
  constexpr std::chrono::minutes takeOverAfter(10);
  if (directory.labelSource.empty()) return false;
  Competitors& competitors = competitors_[directory.id];
  if (found.sources.contains(directory.labelSource)) {
    if (!wanted.source.overruled.empty())
      competitors.sources.insert(wanted.competitors.begin(), wanted.competitors.end());
    competitors.aloneSince.reset();
    competitors.areKnown = true;
    return false;
  }
  // After a restart of droverd, only the project is known. A renamed service need not wait, unless
  // it would end the backups.
  const bool endsBackups =
      namesTarget(directory.containerLabels) && !namesTarget(wanted.source.labels);
  const bool isSibling = (!competitors.areKnown || endsBackups) && !directory.project.empty() &&
                         wanted.source.project == directory.project &&
                         wanted.source.labels != directory.containerLabels;
  const bool isRecreated =
      found.starting.contains(directory.labelSource) && !wanted.source.name.empty();
  std::optional<base::Time>& since = competitors.aloneSince;
  if (!isSibling && !isRecreated && !competitors.sources.contains(wanted.source.name)) {
    since.reset();
    return false;
  }
  if (!since) since = site_.context.loop.now();
  return site_.context.loop.now() < *since + takeOverAfter;
}

bool DirectoryAdoption::isLeftover(const Volume& directory, const Wanted& wanted,
                                   const Survey& found) {
  const auto source = found.sources.find(directory.labelSource);
  if (source == found.sources.end()) return false;
  const auto chosen = std::ranges::find(source->second, wanted.container, &User::id);
  return chosen != source->second.end() &&
         leftovers_.isLeftover(directory.id, *chosen, base::unixTime());
}

void DirectoryAdoption::reconcile() {
  const std::vector<const Volume*> existing = site_.volumes.directoriesOn(site_.peers.self());
  const std::optional<cluster::Node> self = site_.peers.find(site_.peers.self());
  if ((!hasSeenLabel_ && existing.empty()) || !self || !self->complete) return;
  // A node that was away must first learn of the objects that exist.
  if (!site_.context.leadership.isSynced(site_.context.leadership.enteredAt() +
                                         std::chrono::seconds(10)))
    return controller_.wakeAfter(std::chrono::seconds(1));
  if (!areLinksCurrent(site_)) chores_.run("follow the links of bind mounts", followLinks(site_));
  const Survey found = survey();
  std::erase_if(examined_, [&](const auto& each) { return !found.wanted.contains(each.first); });
  std::erase_if(competitors_, [this](const auto& each) { return !site_.volumes.find(each.first); });
  leftovers_.forgetIf([this](const std::string& id) { return !site_.volumes.find(id); });
  for (const Volume* each : existing) leftovers_.watch(each->id, base::unixTime());
  std::map<const Volume*, Wanted> selected;
  for (const auto& [path, wanted] : found.wanted) {
    if (const Volume* object = objectAt(path)) {
      prefer(selected.emplace(object, wanted).first->second, wanted, object);
    } else if (!examined_.contains(path) || site_.context.loop.now() >= examined_[path].until) {
      auto report = [this, path = path](const std::string& error) {
        if (!error.empty()) publish(path, error, false);
      };
      chores_.run("adopt " + path, examine(path, wanted), report, std::chrono::seconds(5));
    }
  }
  for (const std::string& path : std::set(published_)) {
    if (!found.wanted.contains(path) || objectAt(path)) publish(path, "", false);
  }
  for (const Volume* each : existing) {
    // The labels outlive their container, until one with its name comes without them.
    const bool isSelected = selected.contains(each);
    Wanted& wanted = selected[each];
    if (!isSelected) wanted = wantedForUnselected(*each, found);
    if (mustWaitToTakeOver(*each, wanted, found)) {
      site_.reports.setWarning(each->id, "labels",
                               "the storage labels of " + wanted.source.name + " apply once " +
                                   each->labelSource + " has been gone for ten minutes");
      continue;
    }
    const std::string& overruled = wanted.source.overruled;
    site_.reports.setWarning(each->id, "labels",
                             overruled.empty() ? ""
                                               : "the storage labels of " + overruled +
                                                     " do not apply, because those of " +
                                                     wanted.source.name + " differ");
    auto report = [this, id = each->id](const std::string& error) {
      site_.reports.setError(id, activity::relabel, error);
    };
    const bool isCurrent = !wanted.container.empty() && !isLeftover(*each, wanted, found);
    if (isCurrent && wanted.source.differsFrom(*each)) {
      chores_.run("relabel " + each->name, relabel(each->id, std::move(wanted)), report);
    } else if (!wanted.wantsBackups.empty() && !namesTarget(wanted.source.labels) &&
               each->policy.backupTarget.empty()) {
      report("it gets no backups, because the labels of " + wanted.source.name +
             " apply and only " + wanted.wantsBackups +
             " names a backup target; give both the same storage labels");
    } else {
      report("");
    }
  }
}

// The labels of a container that a member may have created can do only what that member can.
base::Task<> DirectoryAdoption::relabel(std::string id, Wanted wanted) {
  const bool isRestricted = co_await mayBeOfMember(site_, wanted.container);
  if (isRestricted) {
    requireWritableForLabels(site_, site_.volumes.get(id),
                             wanted.source.name.empty() ? "its new container" : wanted.source.name);
    co_await requireUnprotectedVolume(site_, id);
  }
  co_await adoption_.relabel(std::move(id), std::move(wanted.source));
}

base::Task<> DirectoryAdoption::examine(std::string path, Wanted wanted) {
  const LocatedPath located = co_await locatePath(site_, path);
  // The snapshots of an outer directory have it, unless a link or a mount leads out of that.
  bool isCovered = false;
  for (const std::string& each : wanted.outer) {
    if (!objectAt(each) && !examined_.contains(each) && !published_.contains(each))
      co_return co_await base::sleepFor(site_.context.loop, milliseconds(200));
    const Volume* outer = objectAt(each);
    isCovered =
        isCovered || (outer && outer->directory.mountPoint == located.directory.mountPoint &&
                      overlapOf(*outer, located.directory.realPath) == Overlap::inside);
  }
  if (!isCovered && located.refusal.empty()) {
    Volume directory;
    directory.home = site_.peers.self();
    directory.name = directoryName(site_, located.directory.path);
    defineDirectory(directory, located.directory);
    const bool isRestricted = co_await mayBeOfMember(site_, wanted.container);
    if (isRestricted && !onlyStartsProtection(wanted.source.labels))
      requireWritableForLabels(site_, directory, wanted.source.name);
    if (isRestricted)
      co_await catalog::requireUnprotected(site_.context.restrictions,
                                           containersAt(site_, directory));
    co_await adopt(located, std::move(wanted.source), labels::Labels());
  }
  examined_[path] = {site_.context.loop.now() + examineAgainAfter, located.directory.realPath};
  publish(path, isCovered ? "" : located.refusal, !wanted.isExplicit);
}

void DirectoryAdoption::publish(const std::string& path, const std::string& reason,
                                bool isSkipped) {
  if (reason.empty()) {
    if (published_.erase(path) > 0) site_.context.records.erase(unprotectedKey(path));
    return;
  }
  const UnprotectedDirectory record{directoryName(site_, path), reason, isSkipped};
  site_.context.records.put(unprotectedKey(path), base::encodeJson(record));
  if (published_.insert(path).second && !isSkipped)
    site_.context.log.warn("cannot protect a directory", {{"path", path}, {"reason", reason}});
}

base::Task<std::string> DirectoryAdoption::adopt(LocatedPath located, LabelSource source,
                                                 labels::Labels defaults) {
  const base::KeyedLock::Guard lock = co_await site_.locks.acquire("adopt", "directories");
  for (const std::string& spelling : {located.directory.path, located.directory.realPath}) {
    if (const Volume* known = objectAt(spelling)) co_return known->id;
  }
  Volume volume;
  volume.name = directoryName(site_, located.directory.path);
  if (!located.refusal.empty()) throw base::ApiError(400, located.refusal);
  if (site_.volumes.named(volume.name))
    throw base::ApiError(409, "an earlier node of this name has the snapshots of " + volume.name +
                                  "; get its files back with \"docker drover volume restore " +
                                  volume.name + " --to-path " + located.directory.path +
                                  "\", or give them up with \"docker drover volume rm\"");
  if (!located.exists) throw base::ApiError(404, "no such directory: " + volume.name);
  defineDirectory(volume, located.directory);
  volume.volumeLabels = std::move(defaults);
  volume.containerLabels = std::move(source.labels);
  volume.labelSource = std::move(source.name);
  volume.project = std::move(source.project);
  const std::string name = volume.name;
  co_return co_await adoption_.adopt(name, std::move(volume));
}

// A helper that cannot run, as without restic, is reported later and stops no container.
base::Task<> DirectoryAdoption::admit(const orchestrator::CreateOrder& order) {
  const std::map<std::string, std::string> mounts = order.request.mountTargets();
  const labels::PathSelection selection = labels::pathSelectionOf(order.asked.policy.labels);
  for (const std::string& target : selection.paths) {
    const auto mount = mounts.find(target);
    if (mount == mounts.end() || !mount->second.starts_with('/') || objectAt(mount->second))
      continue;
    std::string refusal;
    try {
      const LocatedPath located = co_await locatePath(site_, mount->second);
      refusal = located.refusal;
    } catch (const std::exception& error) {
      site_.context.log.debug("cannot examine a directory", {{"reason", error.what()}});
    }
    if (!refusal.empty())
      throw base::ApiError(400, std::string(labels::snapshotPathsLabel) + ": " + refusal);
  }
}

}  // namespace storage
