#include "storage/requests.h"

#include "base/url.h"
#include "base/wall_clock.h"
#include "docker/internal_objects.h"
#include "labels/quantity.h"
#include "storage/cluster_restore.h"
#include "storage/jobs/per_node_volumes.h"
#include "storage/jobs/volume_access.h"
#include "storage/views.h"

namespace storage {
namespace {

constexpr size_t maxStorageRequest = 256 * 1024;

// An empty body is an empty object.
rapidjson::Document requestObject(std::string_view body) {
  rapidjson::Document json = base::parseJson(body.empty() ? "{}" : body);
  if (!json.IsObject()) throw base::ApiError(400, "the request body is not a JSON object");
  // A member of the wrong type must not silently select the default.
  for (const char* name : {"Name", "Node", "Snapshot", "To"}) {
    if (base::member(json, name) && !json[name].IsString())
      throw base::ApiError(400, std::string(name) + " must be a string");
  }
  return json;
}

labels::Labels requestedLabels(const rapidjson::Value& json, const char* member) {
  const std::map<std::string, std::string> given = base::textMap(json, member);
  return {given.begin(), given.end()};
}

void requireVolumeName(const std::string& name) {
  if (!isPlainName(name) || name.size() < 2 || docker::isInternalName(name))
    throw base::ApiError(400, "\"" + name + "\" is not a valid name for a volume");
}

int64_t requestedTimeMs(const rapidjson::Value& json) {
  const rapidjson::Value& at = base::child(json, "At");
  if (at.IsNull()) return INT64_MAX;
  const std::optional<int64_t> seconds =
      at.IsUint() ? at.GetUint()
                  : labels::parseTime(std::string(base::text(json, "At")), base::unixTime());
  if (!seconds || *seconds < 0 || *seconds > UINT32_MAX)
    throw base::ApiError(400, "invalid time; use a form such as 2026-01-31T12:00:00Z or 90m");
  return *seconds * 1000 + 999;
}

base::Task<> dumpSnapshot(OpenSource source, std::string path, Exec::Sink sink) {
  co_await source.repository.dump(source.resticId, std::move(path), std::move(sink));
}

}  // namespace

Requests::Forwarded::Forwarded(std::string_view request) {
  const rapidjson::Document json = base::parseJson(request);
  name = base::text(json, "Volume");
  body = requestObject(base::text(json, "Body"));
}

Requests::Requests(Site& site, Operations& operations, Failover& failover)
    : site_(site), operations_(operations), failover_(failover), jobs_(site.context, site.peers) {
  site.peers.handle("update", std::bind_front(&Requests::updateHere, this));
  site.peers.handle("adopt", std::bind_front(&Requests::adoptHere, this));
  site.peers.handle("release", std::bind_front(&Requests::releaseHere, this));
  site.peers.handle("restore-new", [this](std::string request) {
    return restoreNewVolume(site_, operations_, std::move(request), nullptr);
  });
  for (const char* kind : {"snapshot", "restore", "move", "verify"})
    site.peers.handle(kind, std::bind_front(&Requests::startHere, this, kind));
  jobs_.guardCancels(std::bind_front(&Requests::admit, this));
  addRoutes();
}

void Requests::addRoutes() {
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
  routes.add(
      {"GET", "/drover/volumes/{name}/snapshots", "volume.read",
       "Lists snapshots, oldest first. Query: `backups`."},
      [this](Request request) { return snapshots(request.object, request.query.flag("backups")); });
  routes.add(
      {"POST", "/drover/volumes/{name}/snapshots", "volume.snapshot",
       "Starts a job that takes a snapshot. Body: `Name`, `Backup`.", maxStorageRequest, 202},
      toHome("snapshot"));
  routes.add(
      {"POST", "/drover/volumes/{name}/restore", "volume.restore",
       "Starts a job that restores a snapshot. Body: `Snapshot`, `At`, `To`, `Node`.",
       maxStorageRequest, 202},
      [this](Request request) { return admitted(request, restore(request.object, request.body)); });
  routes.add({"POST", "/drover/volumes/{name}/verify", "volume.verify",
              "Starts a job that checks the replicas and the snapshots.", maxStorageRequest, 202},
             toHome("verify"));
  routes.add({"POST", "/drover/volumes/{name}/move", "volume.move",
              "Starts a job that moves the volume and its containers. Body: `Node`.",
              maxStorageRequest, 202},
             toHome("move"));
  routes.add(
      {"POST", "/drover/volumes/{name}/promote", "volume.promote",
       "Starts a job that makes a replica the home, which must be down. Body: `Node`, "
       "`AcceptLoss`.",
       maxStorageRequest, 202},
      [this](Request request) { return admitted(request, promote(request.object, request.body)); });

  routes.add({"GET", "/drover/backup/targets", "backup.read", "Lists the backup targets."},
             [this](Request) { return listTargets(site_); });
  routes.add(
      {"POST", "/drover/backup/targets", "backup.update",
       "Tests and adds a backup target. Body: `Name`, `URL`, `Credentials`, `HostKey`, `CACert`.",
       maxStorageRequest, 201},
      [this](Request request) { return addTarget(site_, request.body); });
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
              "`Key`, `TakeOver`.",
              maxStorageRequest, 202},
             [this](Request request) { return restoreCluster(request.body); });
}

// ---- on any node

base::Task<> Requests::admit(const catalog::Principal& principal, std::string name) {
  if (!principal.isAdmin()) co_await requireUnprotectedVolume(site_, std::move(name));
}

base::Task<std::string> Requests::admitted(const catalog::ApiRequest& request,
                                           base::Task<std::string> work) {
  co_await admit(request.principal, request.object);
  const std::string to(base::text(requestObject(request.body), "To"));
  if (!to.empty()) co_await admit(request.principal, to);
  co_return co_await work;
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
  base::JsonWriter json;
  json.object().member("Volume", name).member("Body", body).endObject();
  co_return co_await site_.peers.call(home, std::move(operation), json.text());
}

base::Task<std::string> Requests::snapshots(std::string name, bool withBackups) {
  const Volume volume = site_.volumes.namedOrRemoved(name);
  std::vector<std::string> warnings;
  SnapshotList all = co_await listSnapshots(site_, volume, warnings);
  std::string error;
  if (withBackups) error = co_await errorOf(listBackups(site_, volume, all));
  if (!error.empty()) warnings.push_back("the backups are missing from the list: " + error);
  co_return shownSnapshots(site_, all, warnings);
}

base::Task<std::string> Requests::restore(std::string name, std::string body) {
  const rapidjson::Document json = requestObject(body);
  const std::string to(base::text(json, "To"));
  requestedTimeMs(json);
  if (to.empty()) {
    if (!base::text(json, "Node").empty()) throw base::ApiError(400, "--node needs --to");
    if (site_.volumes.namedOrRemoved(name).removed)
      throw base::ApiError(409, "volume " + name + " was removed; restore it with --to " + name);
    co_return co_await forward("restore", std::move(name), std::move(body));
  }
  requireVolumeName(to);
  const Volume& source = site_.volumes.namedOrRemoved(name);
  std::string node = site_.peers.isUp(source.home) ? source.home : site_.peers.self();
  if (!base::text(json, "Node").empty()) node = site_.peers.resolve(base::text(json, "Node"));
  base::JsonWriter request;
  request.object().member("Volume", name).member("Body", body).endObject();
  co_return co_await site_.peers.call(node, "restore", request.text());
}

base::Task<std::string> Requests::promote(std::string name, std::string body) {
  const rapidjson::Document json = requestObject(body);
  if (!base::isTrue(json, "AcceptLoss"))
    throw base::ApiError(
        400, "a promotion loses the writes since the replica's last sync; pass --accept-loss");
  const Volume& volume = site_.volumes.namedOrRemoved(name);
  if (volume.removed) throw base::ApiError(404, "no such volume: " + name);
  const std::string_view node = base::text(json, "Node");
  co_return jobs_.start("promote", name,
                        std::bind_front(&Requests::runPromote, this, volume.id,
                                        node.empty() ? "" : site_.peers.resolve(node)));
}

base::Task<> Requests::runPromote(std::string id, std::string node, Job& job) {
  job.isCommitted = [this, id, epoch = site_.volumes.get(id).epoch] {
    const Volume* volume = site_.volumes.find(id);
    return volume && volume->epoch != epoch;
  };
  job.result = co_await failover_.promote(std::move(id), std::move(node), job.reporter());
}

std::string Requests::restoreCluster(const std::string& body) {
  const rapidjson::Document json = requestObject(body);
  Target target = requestedTarget(json);
  target.name = target.url;
  target.key = recoveryKeyIn(base::text(json, "Key"));
  return jobs_.start("restore-cluster", "",
                     std::bind_front(storage::restoreCluster, std::ref(site_), std::move(target),
                                     base::isTrue(json, "TakeOver")));
}

base::Task<> Requests::forget(std::string name, std::string reference) {
  const Volume volume = site_.volumes.namedOrRemoved(name);
  std::vector<std::string> warnings;
  const SnapshotList all = co_await listSnapshots(site_, volume, warnings);
  if (!warnings.empty()) throw base::ApiError(503, warnings.front());
  const Snapshot* snapshot = findSnapshot(all, reference);
  if (!snapshot) throw base::ApiError(404, "volume " + name + " has no snapshot " + reference);
  const SnapshotList chosen{*snapshot};
  const std::string error = co_await errorOf(forgetSnapshots(site_, volume.id, chosen));
  if (!error.empty()) throw base::ApiError(409, error);
}

base::Task<Requests::Export> Requests::openExport(std::string name, std::string reference,
                                                  std::string path) {
  if (path.find('\0') != path.npos) throw base::ApiError(400, "invalid path");
  RestoreSource source =
      co_await findSource(site_, site_.volumes.namedOrRemoved(name), std::move(reference));
  const JobNeeds needs;
  OpenSource open = co_await openSource(site_, std::move(source), needs);
  co_return std::bind_front(dumpSnapshot, std::move(open), std::move(path));
}

base::Task<std::string> Requests::checkCreate(std::string name, std::string body) {
  if (docker::isInternalName(name)) requireVolumeName(name);
  if (body.find("io.drover.") == body.npos) co_return std::string();
  const labels::Labels given = requestedLabels(base::parseJson(body), "Labels");
  if (const auto problem = labels::misspelledVolumeLabel(given))
    throw base::ApiError(400, problem->message());
  Volume volume;
  volume.name = std::move(name);
  volume.restore = co_await operations_.adoption.checkLabels(given);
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

// ---- on the home

base::Task<std::string> Requests::adoptHere(std::string request) {
  std::optional<Volume> from = decodeVolume("new", request);
  if (!from) throw base::ApiError(400, "invalid volume");
  const std::string name = from->name;
  from->backupId.clear();
  co_await operations_.adoption.adopt(name, std::move(from));
  co_return "{}";
}

base::Task<std::string> Requests::releaseHere(std::string request) {
  co_await operations_.adoption.release(requestedId(request));
  co_return "{}";
}

base::Task<std::string> Requests::updateHere(std::string request) {
  const Forwarded asked(request);
  const labels::Labels added = requestedLabels(asked.body, "Add");
  for (const auto& [key, value] : added) {
    const bool isPolicy = labels::storageLabelsOf({{key, value}}).contains(key) ||
                          (key == labels::volumesLabel && value == "keep");
    if (!isPolicy || key == labels::restoreFromLabel || key == labels::sharedVolumeLabel) {
      const auto problem = labels::decodeVolumeLabels({{key, value}}).problem;
      throw base::ApiError(
          400, problem ? problem->message() : key + " cannot be set on an existing volume");
    }
  }
  const std::string id = co_await operations_.adoption.adopt(asked.name);
  co_await changeLabels(id, added, base::texts(asked.body, "Remove"));
  co_return shownVolume(site_, site_.volumes.get(id));
}

base::Task<> Requests::changeLabels(std::string id, labels::Labels added,
                                    std::vector<std::string> removed) {
  Directory::Change change = [&](Volume& volume) {
    for (const std::string& key : removed) {
      if (volume.overrides.erase(key) == 0)
        throw base::ApiError(400,
                             key + " was not set with \"volume update\"" +
                                 (volume.effectiveLabels().contains(key)
                                      ? "; override it with --label-add, or recreate the container"
                                      : ""));
    }
    for (const auto& [key, value] : added) volume.overrides[key] = value;
    derivePolicy(volume);
    if (!volume.policyError.empty()) throw base::ApiError(400, volume.policyError);
    return true;
  };
  co_await site_.volumes.update(std::move(id), std::move(change), catalog::Wait::allNodes);
}

base::Task<std::string> Requests::startHere(std::string kind, std::string request) {
  const auto run = kind == "snapshot"  ? &Requests::runSnapshot
                   : kind == "restore" ? &Requests::runRestore
                   : kind == "move"    ? &Requests::runMove
                                       : &Requests::runVerify;
  const Forwarded asked(request);
  const std::string name = asked.text("Name");
  if (kind == "snapshot" && !name.empty() && (!isPlainName(name) || name == "latest"))
    throw base::ApiError(
        400,
        "a snapshot's name consists of letters, digits, '_', '.' and '-', and is not \"latest\"");
  if (kind == "move") site_.peers.resolve(asked.text("Node"));
  co_return jobs_.start(kind, asked.name, std::bind_front(run, this, request));
}

base::Task<> Requests::runSnapshot(std::string request, Job& job) {
  const Forwarded asked(request);
  const std::string name = asked.text("Name");
  const bool backsUp = base::isTrue(asked.body, "Backup");
  if (const Volume* known = site_.volumes.named(asked.name);
      backsUp && known && known->policy.backupTarget.empty())
    throw base::ApiError(409, "volume " + asked.name + " has no label io.drover.backup.target");
  const std::string id = co_await operations_.adoption.adopt(asked.name);
  const Volume volume = site_.volumes.get(id);
  if (!volume.policyError.empty()) throw base::ApiError(409, volume.policyError);
  if (volume.policy.replicas == 0 && volume.policy.consistency == labels::Consistency::pause) {
    const labels::Labels replica{{labels::replicaCountLabel, "1"}};
    co_await changeLabels(id, replica, std::vector<std::string>());
  }
  // After a move, the former home becomes the replica within seconds.
  for (int waits = 0; site_.volumes.get(id).policy.replicas > 0 &&
                      site_.volumes.get(id).nodesWith(Role::replica).empty() && waits < 100;
       waits++) {
    if (waits > 0) co_await base::sleepFor(site_.context.loop, milliseconds(300));
    co_await operations_.replicas.settle(id);
  }
  if (!name.empty()) {
    std::vector<std::string> warnings;
    const SnapshotList all = co_await listSnapshots(site_, site_.volumes.get(id), warnings);
    if (std::ranges::count(all, name, &Snapshot::name) > 0)
      throw base::ApiError(
          409, "volume " + asked.name + " already has a snapshot that is named " + name);
  }
  job.progress = "Taking a snapshot of volume " + asked.name;
  const std::vector<std::string> ids{id};
  try {
    if (backsUp) {
      job.result = co_await backUp(site_, operations_.snapshots, id, name, job.reporter());
    } else {
      job.result = co_await operations_.snapshots.take(ids, name, job.reporter());
    }
  } catch (const std::exception& error) {
    site_.reports.setError(id, backsUp ? "backup" : "snapshot", error.what(),
                           backsUp ? "backup-failed" : "snapshot-failed");
    throw;
  }
  if (!backsUp) co_return;
  site_.reports.setError(id, "backup", "");
  co_await operations_.clusterBackup.saveAll();
}

base::Task<> Requests::runRestore(std::string request, Job& job) {
  const Forwarded asked(request);
  const Volume volume = site_.volumes.namedOrRemoved(asked.name);
  const RestoreSource source =
      co_await findSource(site_, volume, asked.text("Snapshot"), requestedTimeMs(asked.body));
  if (asked.text("To").empty())
    co_return co_await operations_.restores.rollBack(volume.id, source, job);
  Volume created;
  created.name = asked.text("To");
  created.definition = base::JsonWriter().object().member("Name", created.name).endObject().text();
  created.restore = restoreIntoNew(volume.id, source.snapshot.id);
  job.isCommitted = [this, name = created.name] { return site_.volumes.named(name) != nullptr; };
  co_await restoreNewVolume(site_, operations_, newVolumeRequest(created), job.reporter());
  job.result = "Restored snapshot " + source.snapshot.id + " into the new volume " + created.name +
               " on node " + site_.peers.nameOf(site_.peers.self()) + ".";
}

base::Task<> Requests::runMove(std::string request, Job& job) {
  const Forwarded asked(request);
  const std::string node = site_.peers.resolve(asked.text("Node"));
  job.isCommitted = [this, name = asked.name] {
    const Volume* volume = site_.volumes.named(name);
    return volume && (site_.volumes.handoverOf(*volume) || !site_.isHome(*volume));
  };
  if (node != site_.peers.self()) co_await operations_.moves.move(asked.name, node, job.reporter());
  job.result = "Volume " + asked.name + " is on node " + site_.peers.nameOf(node) + ".";
}

base::Task<> Requests::runVerify(std::string request, Job& job) {
  const std::string id = site_.volumes.namedOrRemoved(Forwarded(request).name).id;
  job.progress = "Reading the volume, its replicas and its snapshots";
  try {
    job.result = co_await operations_.snapshots.verify(id, "100%", job.reporter());
  } catch (const std::exception& error) {
    site_.reports.setError(id, "verification", error.what(), "snapshot-failed");
    throw;
  }
  site_.reports.setError(id, "verification", "");
}

}  // namespace storage
