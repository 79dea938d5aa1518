#include "storage/jobs/bound_directory.h"

#include "services/spec/mount_options.h"

namespace storage {
namespace {

base::Task<uint64_t> directoryIdentity(Worker worker, std::string path) {
  const Report root =
      co_await runProgram(std::move(worker), words("describe", "path=" + path), "described");
  co_return root["identity"];
}

// Throws if the directories differ, or if either cannot be read.
base::Task<> requireSameDirectory(Site& site, std::string volumeId, std::string path) {
  Worker home{site.context.nodeClient, site.peers.reachable(site.peers.self()),
              workerName(volumeId)};
  const uint64_t mounted = co_await directoryIdentity(std::move(home), livePath);
  const JobNeeds needs{.directory = std::move(path), .isDirectoryReadOnly = true};
  const Workers::JobWorker fresh = co_await site.workers.startJob(site.peers.self(), needs);
  const uint64_t current = co_await directoryIdentity(*fresh, targetPath);
  if (mounted != current) throw std::runtime_error("the directory was replaced");
}

}  // namespace

base::Task<> releaseReplacedDirectory(Site& site, Volume volume) {
  const rapidjson::Document definition = base::parseJson(volume.definition);
  const std::string path(services::boundPathOf(base::child(definition, "DriverOpts")));
  if (!path.starts_with('/') || !site.isHome(volume)) co_return;
  const std::string difference = co_await errorOf(requireSameDirectory(site, volume.id, path));
  if (difference.empty()) co_return;
  site.context.log.info("mounting the directory of a volume again",
                        {{"volume", volume.name}, {"reason", difference}});
  co_await site.workers.unmountVolume(volume.id);
}

}  // namespace storage
