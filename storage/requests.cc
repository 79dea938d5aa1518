#include "storage/requests.h"

#include "base/fault.h"
#include "base/request_members.h"
#include "base/url.h"
#include "cluster/catalog/unprotected.h"
#include "docker/internal_objects.h"
#include "storage/cluster_restore.h"
#include "storage/jobs/exports.h"
#include "storage/jobs/lost_volumes.h"
#include "storage/jobs/per_node_volumes.h"
#include "storage/jobs/users.h"
#include "storage/jobs/volume_access.h"
#include "storage/views.h"

namespace storage {
namespace {

constexpr size_t maxStorageRequest = 256 * 1024;

void requireVolumeName(const std::string& name) {
  if (!isPlainName(name) || name.size() < 2 || docker::isInternalName(name))
    throw base::ApiError(400, "\"" + name + "\" is not a valid name for a volume");
}

}  // namespace

Requests::Requests(Site& site, Operations& operations, Failover& failover)
    : site_(site),
      operations_(operations),
      jobs_(site.context, site.peers),
      home_(site, operations, failover, jobs_),
      prunes_(base::tellFaults(site.context.log, "prune of snapshots")) {
  jobs_.guardCancels(std::bind_front(&Requests::admit, this));
  addVolumeRoutes();
  addBackupRoutes();
}

void Requests::addVolumeRoutes() {
  catalog::ApiRoutes& routes = site_.context.routes;
  using Request = const catalog::ApiRequest&;
  auto toHome = [this](const char* operation) {
    return [this, operation](Request request) {
      return admitted(request, forward(operation, request.object, request.body));
    };
  };
  routes.add(
      {"GET", "/drover/volumes", "volume.read",
       "Lists the volumes that have a storage policy. Query: `removed`."},
      [this](Request request) { return shownVolumes(site_, request.query.flag("removed")); });
  routes.add(
      {"POST", "/drover/volumes/{name}/update", "volume.update",
       "Overrides storage labels. Body: `Add` (an object), `Remove` (a list).", maxStorageRequest},
      toHome("update"));
  routes.declareMembers("Add:map Remove:list");
  routes.add(
      {"GET", "/drover/volumes/{name}/snapshots", "volume.read",
       "Lists snapshots, oldest first. Query: `backups`."},
      [this](Request request) { return snapshots(request.object, request.query.flag("backups")); });
  routes.add({"POST", "/drover/volumes/{name}/snapshots", "volume.snapshot",
              "Starts a job that takes a snapshot of the volume and its group. Body: `Name`, "
              "`Backup`, `Only`.",
              maxStorageRequest, 202},
             toHome("snapshot"));
  routes.declareMembers("Name:text Backup:flag Only:flag");
  routes.add(
      {"POST", "/drover/volumes/{name}/restore", "volume.restore",
       "Starts a job that restores a snapshot. Body: `Snapshot`, `At`, `To`, `Node`, `Only`.",
       maxStorageRequest, 202},
      [this](Request request) {
        return admitted(request,
                        restore(request.object, request.body, request.principal.isAdmin()));
      });
  routes.declareMembers("Snapshot:text At To:text Node:text Only:flag");
  routes.add(
      {"POST", "/drover/volumes/{name}/verify", "volume.verify",
       "Starts a job that checks the replicas, the snapshots and the backups. Body: `Drill`.",
       maxStorageRequest, 202},
      toHome("verify"));
  routes.declareMembers("Drill:flag");
  routes.add({"POST", "/drover/volumes/{name}/move", "volume.move",
              "Starts a job that moves the volume and its containers. Body: `Node`.",
              maxStorageRequest, 202},
             [this](Request request) {
               return admittedMove(request, forward("move", request.object, request.body));
             });
  routes.declareMembers("Node:text");
  routes.add(
      {"POST", "/drover/volumes/{name}/promote", "volume.promote",
       "Starts a job that makes a replica the home, if that is down or has lost the volume. Body: "
       "`Node`, `AcceptLoss`.",
       maxStorageRequest, 202},
      [this](Request request) {
        return admittedMove(request, promote(request.object, request.body));
      });
  routes.declareMembers("Node:text AcceptLoss:flag");
  routes.add({"POST", "/drover/volumes/{name}/accept", "volume.promote",
              "Starts a job that saves the replica of a lost volume as a snapshot, and continues "
              "with the files on its home.",
              0, 202},
             toHome("accept"));
}

void Requests::addBackupRoutes() {
  catalog::ApiRoutes& routes = site_.context.routes;
  using Request = const catalog::ApiRequest&;
  routes.add({"GET", "/drover/backup/targets", "backup.read", "Lists the backup targets."},
             [this](Request) { return listTargets(site_); });
  routes.add({"POST", "/drover/backup/targets", "backup.update",
              "Tests and adds a backup target. Body: `Name`, `URL`, `Credentials`, `HostKey`, "
              "`CACert`, `Options`.",
              maxStorageRequest, 201},
             [this](Request request) { return addTarget(site_, request.body); });
  routes.declareMembers("Name:text URL:text Credentials:text HostKey:text CACert:text Options:map");
  routes.add({"DELETE", "/drover/backup/targets/{name}", "backup.update",
              "Removes a backup target. Its data stays."},
             [this](Request request) { return removeTarget(site_, request.object); });
  routes.add({"GET", "/drover/backup/key", "backup.key", "Returns the recovery key."},
             [this](Request) {
               const std::string key = recoveryKeyOf(site_);
               if (key.empty())
                 throw base::ApiError(
                     404, "the cluster gets its recovery key with its first backup target");
               return base::JsonWriter().object().member("RecoveryKey", key).endObject().text();
             });
  routes.add({"POST", "/drover/backup/restore", "backup.restore",
              "Starts a job that restores a cluster. Body: as for a target, without `Name`, and "
              "`Key`, `TakeOver`, `At`. With `List`, it only lists the times of the saved states.",
              maxStorageRequest, 202},
             [this](Request request) { return restoreCluster(request.body); });
  routes.declareMembers(
      "URL:text Credentials:text HostKey:text CACert:text Options:map Key:text TakeOver:flag At "
      "List:flag");
}

base::Task<> Requests::admit(const catalog::Principal& principal, std::string name) {
  if (principal.isAdmin()) co_return;
  co_await requireUnprotectedVolume(site_, name);
  const Volume* volume = site_.volumes.named(name);
  const std::vector<Volume> group =
      volume ? snapshotGroupOf(site_, *volume) : std::vector<Volume>();
  for (const Volume& each : group) {
    if (each.name != name) co_await requireUnprotectedVolume(site_, each.name);
  }
}

base::Task<std::string> Requests::admitted(const catalog::ApiRequest& request,
                                           base::Task<std::string> work) {
  co_await admit(request.principal, request.object);
  const std::string to(base::text(requestObject(request.body), "To"));
  if (!to.empty()) co_await admit(request.principal, to);
  const Volume* volume = site_.volumes.named(request.object);
  if (!request.principal.isAdmin() && (!to.empty() || !volume))
    site_.services.access.requireRoom({.objects = 1});
  const std::string group(
      base::text(base::child(requestObject(request.body), "Add"), "io.drover.snapshot.group"));
  if (!request.principal.isAdmin() && !group.empty() && group != "off" &&
      (!volume || volume->project.empty()))
    throw base::ApiError(
        403, "only an admin can add a volume to a group outside of a Compose project or stack");
  co_return co_await work;
}

// The containers of a volume follow it, and their other volumes follow them.
base::Task<std::string> Requests::admittedMove(const catalog::ApiRequest& request,
                                               base::Task<std::string> work) {
  if (!request.principal.isAdmin()) {
    Volume first;
    first.name = request.object;
    first.home = co_await homeOf(request.object);
    const Cargo cargo = cargoOf(site_, first);
    for (const std::string& each : cargo.volumes) co_await requireUnprotectedVolume(site_, each);
    for (const Follower& each : cargo.containers)
      co_await catalog::requireUnprotected(site_.context.restrictions,
                                           allowlist::Reference::Kind::container, each.id);
  }
  co_return co_await admitted(request, std::move(work));
}

base::Task<std::string> Requests::homeOf(std::string name) {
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
  if (isAnonymous(name))
    throw base::ApiError(409, "an anonymous volume cannot have a storage policy");
  co_return std::string(holders.up.front().id.text());
}

base::Task<std::string> Requests::forward(std::string operation, std::string name,
                                          std::string body) {
  requestObject(body);
  const std::string home = co_await homeOf(name);
  co_return co_await site_.peers.call(home, std::move(operation), homeRequest(name, body));
}

base::Task<std::string> Requests::snapshots(std::string name, bool withBackups) {
  const Volume volume = site_.volumes.namedOrRemoved(name);
  std::vector<std::string> warnings;
  const Places places = withBackups ? Places::all : Places::nodes;
  SnapshotList all;
  co_await listSnapshots(site_, volume, places, all, warnings);
  const std::vector<std::string> doubts = co_await markPartial(site_, volume, places, all);
  if (!doubts.empty()) warnings.push_back(doubts.back());
  co_return shownSnapshots(site_, all, warnings);
}

base::Task<std::string> Requests::restore(std::string name, std::string body, bool isAdmin) {
  const rapidjson::Document json = requestObject(body);
  const std::string to(base::text(json, "To"));
  requestedTimeMs(json);
  const Volume& source = site_.volumes.namedOrRemoved(name);
  std::string node = source.home;
  if (to.empty()) {
    if (!base::text(json, "Node").empty()) throw base::ApiError(400, "--node needs --to");
    if (source.removed)
      throw base::ApiError(409, "volume " + name + " was removed; restore it with --to " +
                                    (site_.volumes.named(source.name) ? "NEW" : source.name));
  } else {
    requireVolumeName(to);
    if (!site_.peers.isUp(node)) node = site_.peers.self();
    if (!base::text(json, "Node").empty()) node = site_.peers.resolve(base::text(json, "Node"));
  }
  co_return co_await site_.peers.call(node, "restore", homeRequest(name, body, isAdmin));
}

base::Task<std::string> Requests::promote(std::string name, std::string body) {
  const rapidjson::Document json = requestObject(body);
  if (!base::isTrue(json, "AcceptLoss"))
    throw base::ApiError(
        400, "a promotion loses the writes since the replica's last sync; pass --accept-loss");
  const Volume& volume = site_.volumes.namedOrRemoved(name);
  if (volume.removed) throw base::ApiError(404, "no such volume: " + name);
  const bool isLost = lostInGroup(site_, volume) && site_.peers.isUp(volume.home);
  const std::string node = isLost ? volume.home : site_.peers.self();
  co_return co_await site_.peers.call(node, "promote", homeRequest(name, body));
}

std::string Requests::restoreCluster(const std::string& body) {
  const rapidjson::Document json = requestObject(body);
  Target target = requestedTarget(json);
  target.name = target.url;
  target.key = recoveryKeyIn(base::text(json, "Key"));
  if (base::isTrue(json, "List"))
    return jobs_.start("list-states", "",
                       std::bind_front(listClusterStates, std::ref(site_), std::move(target)));
  const ClusterRestoreRequest request{std::move(target), base::isTrue(json, "TakeOver"),
                                      requestedTimeMs(json)};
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
  if (path.find('\0') != path.npos) throw base::ApiError(400, "invalid path");
  RestoreSource source =
      co_await findSource(site_, site_.volumes.namedOrRemoved(name), std::move(reference));
  co_return std::bind_front(exportSnapshot, std::ref(site_), std::move(source), std::move(path));
}

base::Task<std::string> Requests::checkCreate(std::string name, std::string body) {
  if (docker::isInternalName(name)) requireVolumeName(name);
  if (body.find("io.drover.") == body.npos) co_return std::string();
  const std::map<std::string, std::string> asked = base::textMap(
      base::parseJson(base::canonicalRequest(std::move(body), "Labels ...")), "Labels");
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
