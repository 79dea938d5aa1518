#include "storage/new_volumes.h"

#include "base/url.h"
#include "docker/mount_source.h"
#include "storage/jobs/volume_access.h"
#include "storage/new_directories.h"

namespace storage {
namespace {

// Removes the volume again if the engine cannot mount it.
base::Task<bool> deviceHasFiles(Site& site, std::string name) {
  std::string error;
  try {
    const JobNeeds needs{.volume = name};
    const Workers::JobWorker worker = co_await site.workers.startJob(site.peers.self(), needs);
    const Report root = co_await runProgram(
        *worker, words("describe", std::string("path=") + livePath), "described");
    co_return root["empty"] == 0;
  } catch (const std::exception& failure) {
    error = failure.what();
  }
  co_await site.workers.callEngine(
      catalog::changeCall("DELETE", "/volumes/" + base::encodeQueryValue(name)));
  throw base::ApiError(409, error + "; provide its directory or device on node " +
                                site.peers.nameOf(site.peers.self()) +
                                ", and run the command again");
}

// Members could read the copy of a protected volume, and a volume cannot get a label later.
base::Task<std::string> definitionOfCopy(Site& site, std::string source, std::string name,
                                         Job& job) {
  base::Status unprotected;
  if (site.context.restrictions.hasDeployers) {
    base::Task<> check = requireUnprotectedVolume(site, std::move(source));
    unprotected = co_await base::statusOf(std::move(check));
  }
  base::JsonWriter json;
  json.object().member("Name", name);
  if (!unprotected.ok()) {
    const std::map<std::string, std::string> labels{{"io.drover.protected", "true"}};
    json.members("Labels", labels);
    job.warnings.push_back(
        "volume " + name +
        " has the label io.drover.protected=true, because members cannot use its source");
  }
  co_return json.endObject().text();
}

}  // namespace

std::string newVolumeRequest(const Volume& volume) {
  Volume request = volume;
  if (request.backupId.empty()) request.backupId = catalog::randomId();
  return encodeVolume(request);
}

bool isAwaitingData(const Volume& volume) {
  return volume.restore && volume.restore->isNew && !volume.restore->isWritten &&
         volume.restore->phase == Restore::Phase::writing;
}

Volume successorOf(const Volume& old) {
  Volume volume;
  volume.name = old.name;
  volume.definition = old.definition;
  volume.isExternal = old.isExternal;
  volume.containerLabels = old.containerLabels;
  volume.labelSource = old.labelSource;
  volume.overrides = old.overrides;
  volume.hasDefaultReplica = old.hasDefaultReplica;
  volume.validLabels = old.validLabels;
  volume.project = old.project;
  volume.companions = old.companions;
  volume.backupId = old.backupId;
  return volume;
}

base::Task<std::string> restoreNewVolume(Site& site, Operations& operations, std::string request,
                                         Progress progress, std::string restoredPath) {
  std::optional<Volume> from = decodeVolume("new", request);
  if (!from) throw base::ApiError(400, "invalid volume");
  const std::string name =
      from->isDirectory() ? directoryName(site, from->directory.path) : from->name;
  const Volume* known = site.volumes.named(name);
  const bool isNew = !known || known->backupId != from->backupId;
  bool keepsFiles = false;
  if (isNew && from->isDirectory()) {
    keepsFiles = co_await placeDirectory(site, *from);
    if (!restoredPath.empty() && docker::isWithin(from->directory.realPath, restoredPath))
      keepsFiles = false;
    if (keepsFiles) from->restore.reset();
  } else if (isNew && from->isDump()) {
    if (known) throw base::ApiError(409, name + " already exists");
  } else if (isNew) {
    volumes::VolumeClaims::Found found = co_await site.claims.find(name);
    found.refusal.throwIfFailed();
    if (known || !found.homes.empty())
      throw base::ApiError(409, "volume " + name + " already exists");
    co_await createEngineVolume(site, from->definition);
    if (from->isExternal && from->restore) keepsFiles = co_await deviceHasFiles(site, name);
    if (keepsFiles) from->restore.reset();
    std::vector<volumes::VolumeClaims::Claim> claims;
    claims.push_back(std::move(found.claim));
    site.claims.made(std::move(claims), site.context.nodes.self(), true);
  }
  const std::optional<Restore> wanted = from->restore;
  const std::string id = co_await operations.adoption.adopt(name, std::move(from));
  // An earlier attempt may still be trying a backup that cannot be read.
  Directory::Change redirect = [&](Volume& each) {
    if (!wanted || !isAwaitingData(each) || each.restore == wanted) return false;
    each.restore = wanted;
    return true;
  };
  if (known) {
    const base::KeyedLock::Guard files = co_await site.locks.acquire(captureLock, id);
    co_await site.volumes.update(id, std::move(redirect));
  }
  co_await operations.restores.resume(id, std::move(progress));
  co_return keepsFiles ? R"({"Kept":true})" : "{}";
}

std::string nestedDirectoryRequest(const Volume& volume, const std::string& restoredPath) {
  base::JsonWriter json;
  json.object().member("Volume", newVolumeRequest(volume)).member("RestoredPath", restoredPath);
  return json.endObject().text();
}

base::Task<std::string> restoreNestedDirectory(Site& site, Operations& operations,
                                               std::string request) {
  const rapidjson::Document asked = base::parseJson(request);
  return restoreNewVolume(site, operations, std::string(base::text(asked, "Volume")), nullptr,
                          std::string(base::text(asked, "RestoredPath")));
}

bool hasKeptFiles(std::string_view response) {
  return base::isTrue(base::parseJson(response), "Kept");
}

// The newest snapshot may soon be one of these files, so the command names the right one.
std::string keptFilesWarning(const std::string& name, const std::string& snapshot) {
  return "volume " + name +
         " keeps the files that its directory or device has; to replace them, run \"docker drover "
         "volume restore " +
         name + "@" + snapshot + "\"";
}

base::Task<> restoreUnderName(Site& site, Operations& operations,
                              std::vector<RestoreSource> sources, std::string name, Job& job) {
  const bool returns = sources.front().volume.removed && sources.front().volume.name == name;
  std::vector<Volume> created;
  for (const RestoreSource& each : sources) {
    Volume& volume = created.emplace_back(returns ? successorOf(each.volume) : Volume());
    if (returns) volume.initializedTargets = each.volume.initializedTargets;
    if (!returns) {
      volume.name = name;
      volume.definition = co_await definitionOfCopy(site, each.volume.id, name, job);
    }
    volume.restore = restoreIntoNew(each.volume.id, each.snapshot.id);
    if (site.volumes.named(volume.name))
      throw base::ApiError(
          409, "volume " + volume.name + " already exists" +
                   (created.size() > 1
                        ? "; remove it, or pass --only to restore volume " + name + " alone"
                        : ""));
  }
  job.isCommitted = [&site, name] { return site.volumes.named(name) != nullptr; };
  for (const Volume& each : created) {
    const std::string response =
        co_await restoreNewVolume(site, operations, newVolumeRequest(each), job.reporter());
    if (hasKeptFiles(response))
      throw base::ApiError(409, keptFilesWarning(each.name, sources.front().snapshot.id));
  }
  for (size_t i = 0; returns && i < sources.size(); i++)
    job.warnings.push_back("the earlier snapshots of volume " + created[i].name +
                           " stay with the removed volume " + sources[i].volume.id +
                           ", and are deleted after storage_keep_removed; its backups continue");
  job.result = "Restored snapshot " + sources.front().snapshot.id +
               (created.size() == 1 ? " into the new volume " : " into the new volumes ") +
               namesOf(created) + " on node " + site.peers.nameOf(site.peers.self()) + ".";
}

}  // namespace storage
