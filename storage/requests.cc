#include "storage/requests.h"

#include "base/fault.h"
#include "base/url.h"
#include "cluster/catalog/unprotected.h"
#include "docker/internal_objects.h"
#include "docker/mount_source.h"
#include "storage/cluster_restore.h"
#include "storage/inventory.h"
#include "storage/jobs/exports.h"
#include "storage/jobs/lost_volumes.h"
#include "storage/jobs/per_node_volumes.h"
#include "storage/jobs/targets.h"
#include "storage/jobs/users.h"
#include "storage/jobs/volume_access.h"
#include "storage/model/dump.h"
#include "storage/views.h"

namespace storage {
namespace {

constexpr size_t maxStorageRequest = 256 * 1024;

void requireVolumeName(const std::string& name) {
  if (!isPlainName(name) || name.size() < 2 || docker::isInternalName(name))
    throw base::ApiError(400, "\"" + name + "\" is not a valid name for a volume");
}

std::string homeRequest(const catalog::ApiRequest& request, std::string name, std::string body) {
  return base::encodeJson(
      HomeRequest{std::move(name), std::move(body), request.principal.isAdmin()});
}

void requireGroupRights(const catalog::ApiRequest& request, const api::TextMap& added,
                        const Volume* volume) {
  const auto group = added.find("io.drover.snapshot.group");
  const bool joinsGroup = group != added.end() && !group->second.empty() && group->second != "off";
  if (!request.principal.isAdmin() && joinsGroup && (!volume || volume->project.empty()))
    throw base::ApiError(
        403, "only an admin can add a volume to a group outside of a Compose project or stack");
}

void refuseUnlessVolume(const Site& site, const std::string& reference) {
  const Volume* volume = site.volumes.findNamedOrRemoved(reference);
  if (volume && volume->kind != Volume::Kind::volume)
    throw base::ApiError(409, volume->name +
                                  " neither moves nor fails over; see \"docker drover volume " +
                                  (volume->isDump() ? "export\"" : "restore --help\""));
}

api::Job jobIn(const std::string& response) {
  return base::decodeJson<api::Job>(base::parseJson(response));
}

// The part of Docker's request to create a volume that concerns this folder.
struct LabeledVolume {
  api::TextMap labels;
  void fields(base::Fields& f) { f("Labels", labels); }
};

}  // namespace

Requests::Requests(Site& site, Operations& operations, Failover& failover)
    : site_(site),
      operations_(operations),
      jobs_(site.context, site.peers, std::bind_front(&Requests::admit, this)),
      home_(site, operations, failover, jobs_),
      prunes_(base::tellFaults(site.context.log, "prune of snapshots")) {
  site.context.routes.guard(catalog::Target::volume, std::bind_front(&Requests::admit, this));
  addVolumeRoutes();
  addBackupRoutes();
}

void Requests::addVolumeRoutes() {
  catalog::ApiRoutes& routes = site_.context.routes;
  using Request = const catalog::ApiRequest&;
  constexpr auto viewed = catalog::Target::viewed, volume = catalog::Target::volume;
  const auto jobAtHome = [this](const char* operation) {
    return [this, operation](Request request, const auto& body) {
      return startAtHome(operation, request, base::encodeRequest(body));
    };
  };
  routes.add(
      {"GET", "/drover/volumes?removed:boolean&all:boolean", "volume.read", viewed,
       "Lists the volumes, directories and dumps that have a storage policy, and with `all` the "
       "other data that running containers write. The other routes take a directory or a dump by "
       "its ID."},
      [this](Request request) {
        const bool areRemoved = request.query.flag("removed");
        return request.query.flag("all") && !areRemoved ? dataInventory(site_)
                                                        : shownVolumes(site_, areRemoved);
      });
  routes.add<api::NewDirectory>(
      {"POST", "/drover/directories", "volume.update", catalog::Target::inBody,
       "Gives a directory of a node a storage policy.", maxStorageRequest},
      std::bind_front(&Requests::addDirectory, this));
  routes.add(
      {"DELETE", "/drover/volumes/{name}", "volume.remove", volume,
       "Ends the protection of a directory or a dump. Its files and its backups stay.", 0, 204},
      std::bind_front(&Requests::remove, this));
  routes.add<api::VolumeUpdate>({"POST", "/drover/volumes/{name}/update", "volume.update", volume,
                                 "Overrides storage labels.", maxStorageRequest},
                                std::bind_front(&Requests::update, this));
  routes.add({"GET", "/drover/volumes/{name}/snapshots?backups:boolean", "volume.read", viewed,
              "Lists snapshots, oldest first."},
             std::bind_front(&Requests::snapshots, this));
  routes.add<api::NewSnapshot>(
      {"POST", "/drover/volumes/{name}/snapshots", "volume.snapshot", volume,
       "Starts a job that takes a snapshot of the volume and its group.", maxStorageRequest, 202},
      jobAtHome("snapshot"));
  routes.add<api::VolumeRestore>(
      {"POST", "/drover/volumes/{name}/restore", "volume.restore", volume,
       "Starts a job that restores a snapshot.", maxStorageRequest, 202},
      std::bind_front(&Requests::restore, this));
  routes.add<api::VolumeVerification>(
      {"POST", "/drover/volumes/{name}/verify", "volume.verify", volume,
       "Starts a job that checks the replicas, the snapshots and the backups.", maxStorageRequest,
       202},
      jobAtHome("verify"));
  routes.add<api::VolumeMove>(
      {"POST", "/drover/volumes/{name}/move", "volume.move", volume,
       "Starts a job that moves the volume and its containers.", maxStorageRequest, 202},
      std::bind_front(&Requests::move, this));
  routes.add<api::VolumePromotion>(
      {"POST", "/drover/volumes/{name}/promote", "volume.promote", volume,
       "Starts a job that makes a replica the home, if that is down or has lost the volume.",
       maxStorageRequest, 202},
      std::bind_front(&Requests::promote, this));
  routes.add({"POST", "/drover/volumes/{name}/accept", "volume.promote", volume,
              "Starts a job that saves the replica of a lost volume as a snapshot, and continues "
              "with the files on its home.",
              0, 202},
             [this](Request request) {
               if (!request.principal.isAdmin()) admitChange(request.object);
               return startAtHome("accept", request, "{}");
             });
}

void Requests::addBackupRoutes() {
  catalog::ApiRoutes& routes = site_.context.routes;
  using Request = const catalog::ApiRequest&;
  constexpr auto none = catalog::Target::none;
  routes.add({"GET", "/drover/backup/targets", "backup.read", none, "Lists the backup targets."},
             [this](Request) { return listTargets(site_); });
  routes.add<api::NewBackupTarget>(
      {"POST", "/drover/backup/targets", "backup.update", none, "Tests and adds a backup target.",
       maxStorageRequest, 201},
      [this](Request, const auto& body) { return addTarget(site_, body); });
  routes.add({"DELETE", "/drover/backup/targets/{name}", "backup.update", none,
              "Removes a backup target. Its data stays."},
             [this](Request request) { return removeTarget(site_, request.object); });
  routes.add({"GET", "/drover/backup/key", "backup.key", none, "Returns the recovery key."},
             [this](Request) {
               api::RecoveryKey response{recoveryKeyOf(site_)};
               if (response.key.empty())
                 throw base::ApiError(
                     404, "the cluster gets its recovery key with its first backup target");
               return response;
             });
  routes.add<api::ClusterRestore>(
      {"POST", "/drover/backup/restore", "backup.restore", none,
       "Starts a job that restores a cluster.", maxStorageRequest, 202},
      [this](Request, const auto& body) { return restoreCluster(body); });
}

base::Task<> Requests::admit(std::string name) {
  co_await requireUnprotectedVolume(site_, name);
  name = nameOf(name);
  const Volume* volume = site_.volumes.named(name);
  const std::vector<Volume> group =
      volume ? snapshotGroupOf(site_, *volume) : std::vector<Volume>();
  for (const Volume& each : group) {
    if (each.name != name) co_await requireUnprotectedVolume(site_, each.name);
  }
}

void Requests::admitChange(const std::string& name) const {
  if (const Volume* volume = site_.volumes.findNamedOrRemoved(name))
    requireGrantedDirectory(site_, *volume, true);
}

// The containers of a volume follow it, and their other volumes follow them.
base::Task<> Requests::admitCargo(std::string name) {
  Volume first;
  first.name = name;
  first.home = co_await homeOf(name);
  const Cargo cargo = cargoOf(site_, first);
  for (const std::string& each : cargo.volumes) co_await requireUnprotectedVolume(site_, each);
  for (const Follower& each : cargo.containers)
    co_await catalog::requireUnprotected(site_.context.restrictions,
                                         allowlist::Reference::Kind::container, each.id);
}

// The first request for a volume makes it an object of the cluster.
void Requests::requireRoom(const catalog::ApiRequest& request, bool createsVolume) const {
  if (!request.principal.isAdmin() &&
      (createsVolume || !site_.volumes.named(nameOf(request.object))))
    site_.services.access.requireRoom({.objects = 1});
}

// The name of a directory or a dump has slashes, so a request's path has its ID.
std::string Requests::nameOf(const std::string& reference) const {
  const Volume* volume = site_.volumes.findNamedOrRemoved(reference);
  return volume && volume->kind != Volume::Kind::volume && !volume->removed ? volume->name
                                                                            : reference;
}

base::Task<std::string> Requests::homeOf(std::string name, bool mayBeAnonymous) {
  if (const Volume* volume = site_.volumes.named(name)) co_return volume->home;
  const catalog::Locator::Holders holders =
      co_await site_.context.locator.holders(catalog::Kind::volume, base::encodeQueryValue(name));
  if (holders.down) throw base::ApiError(503, holders.fault);
  if (holders.up.empty() || docker::isInternalName(name))
    throw base::ApiError(404, "no such volume: " + name);
  // Tasks leave a volume for their device on every node on which they have run.
  for (const cluster::Node& each : holders.up) {
    const catalog::VolumeFacts facts = catalog::volumeFactsOn(site_.context.records, each.id, name);
    if (facts.isPerNode && facts.isExternal && hasWriterOn(site_, each.id, name))
      co_return std::string(each.id.text());
  }
  if (holders.up.size() > 1)
    throw base::ApiError(409, "several nodes have a volume that is named " + name);
  if (docker::isAnonymousVolume(name) && !mayBeAnonymous)
    throw base::ApiError(409, "an anonymous volume has no storage policy until you run \"" +
                                  protectCommand(name) + "\"");
  co_return std::string(holders.up.front().id.text());
}

base::Task<std::string> Requests::callHome(const char* operation,
                                           const catalog::ApiRequest& request, std::string body) {
  requireRoom(request, false);
  const std::string name = nameOf(request.object);
  const std::string home = co_await homeOf(name, operation == std::string_view("update"));
  co_return co_await site_.peers.call(home, operation, homeRequest(request, name, std::move(body)));
}

base::Task<api::Job> Requests::startAtHome(const char* operation,
                                           const catalog::ApiRequest& request, std::string body) {
  const std::string job = co_await callHome(operation, request, std::move(body));
  co_return jobIn(job);
}

base::Task<api::VolumeStatus> Requests::update(const catalog::ApiRequest& request,
                                               const api::VolumeUpdate& body) {
  if (!request.principal.isAdmin()) admitChange(request.object);
  requireGroupRights(request, body.add, site_.volumes.named(nameOf(request.object)));
  for (const auto& [key, value] : body.add) {
    const std::string why = key == labels::backupTargetLabel ? whyNoTarget(site_, value) : "";
    if (!why.empty()) throw base::ApiError(400, std::string(key).append(": ").append(why));
  }
  const std::string status = co_await callHome("update", request, base::encodeRequest(body));
  co_return base::decodeJson<api::VolumeStatus>(base::parseJson(status));
}

base::Task<api::Job> Requests::move(const catalog::ApiRequest& request,
                                    const api::VolumeMove& body) {
  refuseUnlessVolume(site_, request.object);
  if (!request.principal.isAdmin()) co_await admitCargo(request.object);
  co_return co_await startAtHome("move", request, base::encodeRequest(body));
}

base::Task<api::VolumeStatus> Requests::addDirectory(const catalog::ApiRequest& request,
                                                     const api::NewDirectory& body) {
  const std::string node = site_.peers.resolve(body.node);
  requireGroupRights(request, body.labels, nullptr);
  requireRoom(request, true);
  const std::string status = co_await site_.peers.call(
      node, "add-directory", homeRequest(request, body.path, base::encodeRequest(body)));
  co_return base::decodeJson<api::VolumeStatus>(base::parseJson(status));
}

base::Task<> Requests::remove(const catalog::ApiRequest& request) {
  const Volume& volume = site_.volumes.namedOrRemoved(request.object);
  if (volume.removed) throw base::ApiError(404, volume.name + " is already removed");
  if (volume.kind == Volume::Kind::volume)
    throw base::ApiError(
        400, volume.name + " is a volume; remove it and its data with \"docker volume rm\"");
  if (!request.principal.isAdmin()) admitChange(request.object);
  co_await beforeRemove(volume.name);
}

base::Task<api::SnapshotList> Requests::snapshots(const catalog::ApiRequest& request) {
  const Volume volume = site_.volumes.namedOrRemoved(request.object);
  const bool withBackups = request.query.flag("backups");
  std::vector<std::string> warnings;
  const Places places = withBackups ? Places::all : Places::nodes;
  SnapshotList all;
  co_await listSnapshots(site_, volume, places, all, warnings);
  const std::vector<std::string> doubts = co_await markPartial(site_, volume, places, all);
  if (!doubts.empty()) warnings.push_back(doubts.back());
  api::SnapshotList shown = shownSnapshots(site_, all, warnings);
  if (volume.isDump()) shown.loadCommand = loadExample(volume);
  std::string output;
  if (request.principal.isAdmin()) output = co_await operations_.dumps.lastErrorOutput(volume);
  if (!output.empty()) shown.dumpOutput = std::move(output);
  co_return shown;
}

base::Task<api::Job> Requests::restore(const catalog::ApiRequest& request,
                                       const api::VolumeRestore& body) {
  const std::string& name = request.object;
  if (!request.principal.isAdmin() && !body.to.empty()) co_await admit(body.to);
  requireRoom(request, !body.to.empty());
  requestedTimeMs(body.at);
  const Volume& source = site_.volumes.namedOrRemoved(name);
  std::string node = source.home;
  if (source.isDump())
    throw base::ApiError(
        400, "drover does not load a dump into a database; run: " + loadExample(source));
  if (body.toPath) {
    if (!body.to.empty()) throw base::ApiError(400, "use either --to or --to-path");
    if (!request.principal.isAdmin()) throw base::ApiError(403, "only an admin can use --to-path");
    if (!body.node.empty()) node = site_.peers.resolve(body.node);
    if (!site_.peers.find(node))
      throw base::ApiError(
          400, "the home of " + source.name + " has left the cluster; choose a node with --node");
  } else if (body.to.empty()) {
    if (!body.node.empty()) throw base::ApiError(400, "--node needs --to or --to-path");
    if (source.removed && source.isDirectory())
      throw base::ApiError(
          409, source.name + " is no longer protected; restore it with --to-path or --to");
    if (source.removed)
      throw base::ApiError(409, "volume " + name + " was removed; restore it with --to " +
                                    (site_.volumes.named(source.name) ? "NEW" : source.name));
  } else {
    requireVolumeName(body.to);
    if (!site_.peers.isUp(node)) node = site_.peers.self();
    if (!body.node.empty()) node = site_.peers.resolve(body.node);
  }
  const std::string job = co_await site_.peers.call(
      node, "restore", homeRequest(request, name, base::encodeRequest(body)));
  co_return jobIn(job);
}

base::Task<api::Job> Requests::promote(const catalog::ApiRequest& request,
                                       const api::VolumePromotion& body) {
  const std::string& name = request.object;
  refuseUnlessVolume(site_, name);
  if (!request.principal.isAdmin()) co_await admitCargo(name);
  if (!body.acceptsLoss)
    throw base::ApiError(
        400, "a promotion loses the writes since the replica's last sync; pass --accept-loss");
  const Volume& volume = site_.volumes.namedOrRemoved(name);
  if (volume.removed) throw base::ApiError(404, "no such volume: " + name);
  const bool isLost = lostInGroup(site_, volume) && site_.peers.isUp(volume.home);
  const std::string node = isLost ? volume.home : site_.peers.self();
  const std::string job = co_await site_.peers.call(
      node, "promote", homeRequest(request, name, base::encodeRequest(body)));
  co_return jobIn(job);
}

api::Job Requests::restoreCluster(const api::ClusterRestore& body) {
  Target target = requestedTarget(body);
  target.name = target.url;
  target.key = recoveryKeyIn(body.key);
  if (body.onlyLists)
    return jobs_.start("list-states", "",
                       std::bind_front(listClusterStates, std::ref(site_), std::move(target)));
  const ClusterRestoreRequest request{std::move(target), body.takesOver, requestedTimeMs(body.at)};
  return jobs_.start("restore-cluster", "",
                     std::bind_front(storage::restoreCluster, std::ref(site_), request));
}

base::Task<> Requests::forget(std::string name, std::string reference, bool withBackups) {
  const Volume volume = site_.volumes.namedOrRemoved(name);
  SnapshotList all;
  std::vector<std::string> warnings;
  co_await listSnapshots(site_, volume, Places::nodes, all, warnings);
  if (!warnings.empty()) throw base::ApiError(503, warnings.front());
  const Snapshot* snapshot = findSnapshot(all, reference);
  if (snapshot) refuseSnapshotInUse(site_, volume, snapshot->id);
  bool hadBackup = false;
  try {
    const std::string same = snapshot ? snapshot->id : reference;
    if (withBackups) hadBackup = co_await operations_.backups.forget(volume, same);
    const SnapshotList chosen = snapshot ? SnapshotList{*snapshot} : SnapshotList();
    co_await forgetSnapshots(site_, volume.id, chosen);
  } catch (const base::ApiError&) {
    throw;
  } catch (const std::exception& error) {
    throw base::ApiError(409, error.what());
  }
  if (!snapshot && !hadBackup)
    throw base::ApiError(404, "volume " + name + " has no snapshot " + reference);
  // Users do this to make room.
  if (snapshot) prunes_.spawn(pruneRepositories(site_, volume));
}

base::Task<Requests::Export> Requests::openExport(std::string name, std::string reference,
                                                  std::string path) {
  if (path.contains('\0')) throw base::ApiError(400, "invalid path");
  RestoreSource source =
      co_await findSource(site_, site_.volumes.namedOrRemoved(name), std::move(reference));
  co_return std::bind_front(exportSnapshot, std::ref(site_), std::move(source), std::move(path));
}

base::Task<std::string> Requests::checkCreate(std::string name, std::string body) {
  if (docker::isInternalName(name)) requireVolumeName(name);
  if (!body.contains("io.drover.")) co_return std::string();
  const api::TextMap asked = base::decodeJson<LabeledVolume>(base::parseJson(body)).labels;
  const labels::Labels given(asked.begin(), asked.end());
  if (const auto problem = labels::misspelledVolumeLabel(given))
    throw base::ApiError(400, problem->message());
  Volume volume;
  volume.name = std::move(name);
  volume.restore = co_await operations_.admission.checkLabels(given);
  if (volume.name.empty() && !labels::storageLabelsOf(given).empty())
    throw base::ApiError(400, "a volume with storage labels needs a name");
  if (!volume.restore && !labels::decodeStorage(given).policy.isShared) co_return std::string();
  co_return newVolumeRequest(volume);
}

base::Task<> Requests::created(std::string node, std::string request) {
  co_await site_.peers.call(std::move(node), "adopt", std::move(request));
}

base::Task<> Requests::beforeRemove(std::string name) {
  const Volume* volume = site_.volumes.named(name);
  if (!volume) co_return;
  // If the home has left the cluster, only the object remains.
  const std::string node = site_.peers.find(volume->home) ? volume->home : site_.peers.self();
  co_await site_.peers.call(node, "release", idRequest(volume->id));
}

}  // namespace storage
