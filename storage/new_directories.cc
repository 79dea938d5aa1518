#include "storage/new_directories.h"

#include "storage/new_volumes.h"

namespace storage {

base::Task<bool> placeDirectory(Site& site, Volume& volume) {
  const LocatedPath located = co_await locatePath(site, volume.directory.path);
  volume.name = directoryName(site, located.directory.path);
  if (site.volumes.named(volume.name))
    throw base::ApiError(409, volume.name + " already has a storage policy");
  co_await createDirectory(site, located);
  defineDirectory(volume, located.directory);
  co_return located.exists && !located.isEmpty;
}

base::Task<> restoreToPath(Site& site, Operations& operations, RestoreSource source,
                           std::string path, Job& job) {
  const LocatedPath located = co_await locatePath(site, std::move(path));
  const std::string name = directoryName(site, located.directory.path);
  const Volume* known = site.volumes.named(name);
  if (known && (known->id != source.volume.id || site.peers.find(known->home)))
    throw base::ApiError(409, name +
                                  " has a storage policy; roll it back without --to-path, or "
                                  "end its protection with \"docker drover volume rm\"");
  if (!located.refusal.empty()) throw base::ApiError(400, located.refusal);
  if (located.exists && !located.isEmpty)
    throw base::ApiError(409, name + " is not empty; stop its containers, and move its files away");
  if (known) co_await operations.adoption.release(known->id);
  Volume volume;
  if (source.volume.name == name) {
    volume = successorOf(source.volume);
    volume.initializedTargets = source.volume.initializedTargets;
    volume.companions.clear();
  }
  volume.name = name;
  defineDirectory(volume, located.directory);
  volume.restore = restoreIntoNew(source.volume.id, source.snapshot.id);
  job.isCommitted = [&site, name] { return site.volumes.named(name) != nullptr; };
  const std::string response =
      co_await restoreNewVolume(site, operations, newVolumeRequest(volume), job.reporter());
  if (hasKeptFiles(response)) throw base::ApiError(409, keptFilesWarning(name, source.snapshot.id));
  job.result = "Restored snapshot " + source.snapshot.id + " into " + name + ".";
}

}  // namespace storage
