#include "storage/stack_snapshots.h"

#include "base/rfc3339.h"
#include "base/text.h"
#include "docker/mount_source.h"
#include "storage/inventory.h"
#include "storage/jobs/label_sources.h"
#include "storage/jobs/targets.h"
#include "storage/jobs/volume_access.h"
#include "workloads/services/spec/spec_json.h"

namespace storage {
namespace {

constexpr const char* anonymousPrefix = "the anonymous volume of service ";

// A restore spares what the newer revision excludes, although the snapshot has it.
std::string newExclusionsOf(const RestoreSource& source) {
  if (!source.volume.isDirectory()) return {};
  const std::string earlier = "\n" + source.snapshot.exclusions;
  std::string text;
  for (const std::string& each :
       labels::pathSelectionOf(source.volume.effectiveLabels()).excluded) {
    if (!earlier.contains(("\n" + each).append("\n")))
      text.append(text.empty() ? ", but not " : " or ").append(each);
  }
  return text.empty() ? text : text + " in " + source.volume.name + ", which is excluded now";
}

// Returns the containers of other applications that a restore has to stop, and throws if it cannot
// stop one. The restore checks this too, but only after the stack has stopped.
std::vector<User> otherUsersOf(const Site& site, const std::string& stack, const Volume& volume) {
  std::vector<User> users;
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    if (node.id.text() != volume.home &&
        !(node.up && (volume.isExternal || volume.policy.isShared)))
      continue;
    const auto direct = recordedUsersOn(site, node.id, volume.name);
    for (const auto& [id, entry] : site.context.index.of(node.id)) {
      const bool isDirect = std::ranges::contains(direct, entry);
      if (!isDirect && entry->second.binds.empty()) continue;
      std::optional<User> user = recordedUser(site, *entry);
      if (!user || projectOf(user->labels) == stack) continue;
      refuseTaskAbove(*user, {volume});
      if (isDirect) refuseUnboundTask(site, *entry, volume);
      user->node = node;
      if (std::ranges::contains(user->mounted, volume.name)) users.push_back(std::move(*user));
    }
  }
  return users;
}

// Returns the name of a container of another application that writes the data, if there is one.
std::string otherWriterOf(const Site& site, const std::string& stack, const std::string& name,
                          const std::string& home) {
  const std::optional<cluster::NodeId> node = cluster::NodeId::parse(home);
  if (!node) return {};
  for (const auto* entry : recordedUsersOn(site, *node, name)) {
    const std::optional<User> user = recordedUser(site, *entry);
    const std::string project = user ? projectOf(user->labels) : stack;
    if (project != stack && user->writes(name) && (user->isActive() || !project.empty()))
      return user->name;
  }
  return {};
}

bool belongsTo(const Site& site, const std::string& stack, const std::string& name) {
  const Volume* managed = site.volumes.named(name);
  return managed && managed->isDirectory() ? managed->project == stack
                                           : name.starts_with(stack + "_");
}

}  // namespace

StackSnapshots::StackSnapshots(Site& site, Operations& operations, HomeRequests& home)
    : site_(site), operations_(operations), home_(home) {
  site.peers.handle("prepare-snapshot", std::bind_front(&StackSnapshots::prepareHere, this));
  site.peers.handle("snapshot-stack", std::bind_front(&StackSnapshots::takeHere, this));
  site.peers.handle("rehearse-stack", std::bind_front(&StackSnapshots::rehearseHere, this));
  site.peers.handle("restore-stack", std::bind_front(&StackSnapshots::restoreHere, this));
}

// A device or a network share is included only if it has a policy, because it may be large.
void StackSnapshots::addVolume(const std::string& name, Data& data) const {
  const Volume* managed = site_.volumes.named(name);
  const auto holders = site_.context.objects.holders(docker::ObjectKind::volume, name);
  if (managed && (!managed->policy.isShared || managed->policy.snapshots.isOn() ||
                  managed->policy.backups.isOn())) {
    data.homes[name] = managed->home;
    const auto hasOwnCopy = [&](const cluster::NodeId& node) {
      return node.text() != managed->home &&
             (catalog::volumeFactsOn(site_.context.records, node, name).isPerNode ||
              (!managed->holders.contains(std::string(node.text())) &&
               !recordedUsersOn(site_, node, name).empty()));
    };
    if (!managed->policy.isShared && std::ranges::any_of(holders, hasOwnCopy))
      data.leftOut.insert("volume " + name + " on other nodes than " +
                          site_.peers.nameOf(managed->home));
  } else if (holders.size() == 1 && !managed &&
             !catalog::volumeFactsOn(site_.context.records, *holders.begin(), name).isExternal) {
    data.homes[name] = holders.begin()->text();
  } else if (holders.size() > 1 && !managed) {
    data.leftOut.insert("volume " + name + ", of which several nodes have their own");
  } else if (!holders.empty()) {
    data.leftOut.insert("volume " + name + "; include it with \"" + protectCommand(name) + "\"");
  }
}

void StackSnapshots::addDirectory(const std::string& node, const std::string& source,
                                  Data& data) const {
  bool isFound = false;
  for (const Volume* each : site_.volumes.directoriesOn(node)) {
    if (overlapOf(*each, source) != Overlap::inside) continue;
    // A restore of the outer directory would also undo the changes of other applications.
    if (!pathInside(each->directory, source).empty() && !data.homes.contains(each->name)) continue;
    data.homes[each->name] = node;
    isFound = true;
  }
  const std::string name = site_.peers.nameOf(node) + ":" + source;
  if (!isFound && mayHoldUserData(source))
    data.leftOut.insert("directory " + name + "; include it with \"" + protectCommand(name) + "\"");
}

void StackSnapshots::addMounts(const services::Service& service, Data& data) const {
  services::Task task;
  task.revision = service.revision;
  // A stopped service has no replicas, but its data is there.
  for (task.slot = 1; task.slot <= std::max<uint64_t>(service.asked.replicas, 1); task.slot++) {
    const services::TaskVolumes volumes = services::volumesOf(service, task);
    const std::string home = site_.services.volumeHomes.bindHomeOf(service, task, volumes);
    for (const std::string& each : volumes.written) {
      if (!each.starts_with('/')) {
        addVolume(each, data);
      } else if (home.empty()) {
        data.unplaced.insert(each);
      } else {
        data.binds.emplace(each, home);
      }
    }
  }
}

void StackSnapshots::addUnplaced(const std::string& source, Data& data) const {
  if (std::ranges::any_of(data.binds, [&](const auto& each) { return each.first == source; }))
    return;
  std::set<std::string> nodes;
  for (const auto& [id, each] : site_.volumes.all()) {
    if (each.isDirectory() && !each.removed && overlapOf(each, source) == Overlap::inside)
      nodes.insert(each.home);
  }
  if (nodes.size() == 1) {
    data.binds.emplace(source, *nodes.begin());
  } else if (mayHoldUserData(source)) {
    data.leftOut.insert("directory " + source + ", which has no node yet");
  }
}

StackSnapshots::Data StackSnapshots::dataOf(const std::string& stack, const Specs& wanted) const {
  Data data;
  for (const std::string& id : site_.services.access.servicesOf(stack)) {
    const services::Service* service = site_.services.directory.service(id).object;
    if (!service) continue;
    addMounts(*service, data);
    for (const auto& [taskId, each] : site_.services.directory.tasksOf(id)) {
      const auto* entry = site_.context.index.find(each.container).entry;
      if (!entry || !entry->second.running) continue;
      for (const std::string& source : services::volumesOf(*service, each).boundData)
        data.binds.emplace(docker::cleanSource(source), each.node);
      if (std::ranges::any_of(entry->second.volumes, docker::isAnonymousVolume))
        data.leftOut.insert(anonymousPrefix + service->asked.name);
    }
  }
  for (const auto& [name, spec] : wanted) {
    services::Service service;
    services::setSpec(service, services::ServiceSpec(spec));
    addMounts(service, data);
  }
  for (const std::string& source : data.unplaced) addUnplaced(source, data);
  for (const auto& [source, node] : data.binds) addDirectory(node, source, data);
  std::erase_if(data.homes, [&](const auto& each) {
    const std::string writer = otherWriterOf(site_, stack, each.first, each.second);
    if (writer.empty() || belongsTo(site_, stack, each.first)) return false;
    data.leftOut.insert(each.first + ", to which container " + writer + " writes too");
    return true;
  });
  return data;
}

std::vector<std::string> StackSnapshots::missingTargets(const Specs& wanted) const {
  std::vector<std::string> sentences;
  for (const auto& [name, spec] : wanted) {
    const rapidjson::Document json = base::parseJson(spec);
    const rapidjson::Value& container =
        services::part(services::part(json, "TaskTemplate"), "ContainerSpec");
    const std::string target(
        base::trimmed(base::text(services::part(container, "Labels"), labels::backupTargetLabel)));
    if (const std::string why = whyNoTarget(site_, target); !why.empty())
      sentences.push_back(("service " + name).append(": ").append(why));
  }
  return sentences;
}

std::vector<std::string> StackSnapshots::leftOut(const std::string& stack,
                                                 const Specs& wanted) const {
  std::vector<std::string> sentences;
  for (const std::string& each : dataOf(stack, wanted).leftOut)
    sentences.push_back("the snapshot before the deploy leaves out " + each);
  return sentences;
}

std::vector<std::string> StackSnapshots::restoreWarnings(
    const std::string& stack, const services::StackSnapshot& snapshot) const {
  Data data = dataOf(stack, {});
  for (const auto& [name, home] : data.homes) {
    const Volume* volume = site_.volumes.named(name);
    if (!volume || !std::ranges::contains(snapshot.volumes, volume->id)) data.leftOut.insert(name);
  }
  std::vector<std::string> sentences;
  for (const std::string& id : snapshot.volumes) {
    const Volume* volume = site_.volumes.find(id);
    if (!volume) continue;
    const std::string writer = otherWriterOf(site_, stack, volume->name, volume->home);
    if (writer.empty()) continue;
    std::erase_if(data.leftOut, [volume](const std::string& each) {
      return each.starts_with(volume->name + ",");
    });
    sentences.push_back("container " + writer + " of another application writes to " +
                        volume->name +
                        "; the rollback stops it meanwhile, and undoes its changes too");
  }
  for (const std::string& each : data.leftOut)
    sentences.push_back("the snapshot lacks " + each.substr(0, each.find("; include it")) +
                        (each.starts_with(anonymousPrefix) ? ", which the stop deletes"
                                                           : ", which keeps its newer data"));
  return sentences;
}

base::Task<std::string> StackSnapshots::prepareHere(std::string request) {
  const std::string name(base::text(base::parseJson(request), "Name"));
  const std::string id = co_await home_.prepareSnapshot(name);
  co_await site_.context.store.awaitRecordPropagation();
  co_return idRequest(id);
}

base::Task<services::StackSnapshot> StackSnapshots::take(std::string stack, Specs wanted,
                                                         std::string name) {
  const Data data = dataOf(stack, wanted);
  services::StackSnapshot snapshot;
  if (data.homes.empty()) co_return snapshot;
  for (const auto& each : data.homes) {
    const std::string request =
        base::JsonWriter().object().member("Name", each.first).endObject().text();
    const std::string prepared =
        co_await site_.peers.call(each.second, "prepare-snapshot", request);
    snapshot.volumes.push_back(requestedId(prepared));
  }
  base::JsonWriter json;
  json.object().member("Name", name).members("Volumes", snapshot.volumes).endObject();
  const std::string taken = co_await site_.peers.call(data.homes.begin()->second, "snapshot-stack",
                                                      json.text(), longestJob);
  snapshot.id = requestedId(taken);
  co_return snapshot;
}

base::Task<std::string> StackSnapshots::takeHere(std::string request) {
  const rapidjson::Document json = base::parseJson(request);
  std::vector<Volume> volumes;
  for (const std::string& id : base::texts(json, "Volumes"))
    volumes.push_back(site_.volumes.get(id));
  std::ranges::sort(volumes, {}, &Volume::id);
  const Snapshot kind{.id = "", .name = std::string(base::text(json, "Name")), .isOfStack = true};
  const std::string id = co_await operations_.snapshots.take(std::move(volumes), kind, nullptr);
  co_return idRequest(id);
}

base::Task<std::vector<RestoreSource>> StackSnapshots::sourcesOf(services::StackSnapshot snapshot) {
  std::vector<RestoreSource> sources;
  for (const std::string& id : snapshot.volumes) {
    const Volume* volume = site_.volumes.find(id);
    if (!volume || volume->removed)
      throw base::ApiError(409, (volume ? "volume " + volume->name : "a volume") + " of snapshot " +
                                    snapshot.id + " was removed");
    site_.peers.reachable(volume->home);
    RestoreSource source = co_await findSource(site_, *volume, snapshot.id);
    sources.push_back(std::move(source));
  }
  if (sources.empty()) throw base::ApiError(400, "the snapshot has no volumes");
  co_return sources;
}

base::Task<std::string> StackSnapshots::describe(std::string stack,
                                                 services::StackSnapshot snapshot, bool isMember) {
  const std::vector<RestoreSource> sources = co_await sourcesOf(std::move(snapshot));
  std::vector<Volume> volumes;
  for (const RestoreSource& each : sources) {
    volumes.push_back(each.volume);
    if (!isMember) continue;
    requireGrantedDirectory(site_, each.volume, true);
    co_await requireUnprotectedVolume(site_, each.volume.id);
  }
  for (const Volume& each : volumes) {
    std::vector<User> others = otherUsersOf(site_, stack, each);
    co_await requireRestartable(site_, std::move(others));
  }
  std::string text =
      namesOf(volumes) + " as of " + base::timeText(sources.front().snapshot.timeMs / 1000);
  for (const RestoreSource& each : sources) text += newExclusionsOf(each);
  co_return text;
}

base::Task<std::string> StackSnapshots::rehearseHere(std::string request) {
  std::vector<RestoreSource> sources =
      co_await sourcesOf(base::decodeJson<services::StackSnapshot>(base::parseJson(request)));
  co_await operations_.rollbacks.rehearse(std::move(sources));
  co_return "{}";
}

base::Task<> StackSnapshots::rehearse(services::StackSnapshot snapshot) {
  const std::string home = site_.volumes.get(snapshot.volumes.at(0)).home;
  co_await site_.peers.call(home, "rehearse-stack", base::encodeJson(snapshot), longestJob);
}

base::Task<std::string> StackSnapshots::restoreHere(std::string request) {
  std::vector<RestoreSource> sources =
      co_await sourcesOf(base::decodeJson<services::StackSnapshot>(base::parseJson(request)));
  sources.front().snapshot.isOfStack = true;
  Job job;
  co_await operations_.rollbacks.rollBack(std::move(sources), job);
  co_return "{}";
}

// If the response is lost, the home may still be restoring.
base::Task<> StackSnapshots::restore(services::StackSnapshot snapshot) {
  const auto restoredFrom = [&] {
    std::vector<std::string> all;
    for (const std::string& id : snapshot.volumes) {
      if (const Volume* volume = site_.volumes.find(id)) all.push_back(volume->restoredFrom);
    }
    return all;
  };
  const std::vector<std::string> before = restoredFrom();
  const std::string home = site_.volumes.get(snapshot.volumes.at(0)).home;
  const std::string error = co_await errorOf(discardResult(
      site_.peers.call(home, "restore-stack", base::encodeJson(snapshot), longestJob)));
  if (error.empty()) co_return;
  const bool isBegun =
      restoredFrom() != before || std::ranges::any_of(snapshot.volumes, [this](const auto& id) {
        const Volume* volume = site_.volumes.find(id);
        return volume && volume->restore && volume->restore->phase != Restore::Phase::done;
      });
  throw base::ApiError(isBegun ? 503 : 409, error);
}

}  // namespace storage
