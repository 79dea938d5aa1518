#include "storage/jobs/bound_directory.h"

#include <sys/stat.h>

#include <optional>

#include "base/offload.h"
#include "workloads/services/spec/mount_options.h"

namespace storage {
namespace {

base::Task<uint64_t> directoryIdentity(Worker worker, std::string path) {
  const Report root =
      co_await runProgram(std::move(worker), words("describe", "path=" + path), "described");
  co_return root["identity"];
}

// Returns nothing if droverd cannot see both, as when it runs in a container. Blocks.
std::optional<bool> isSameFile(const std::string& one, const std::string& other) {
  struct stat first = {}, second = {};
  if (::stat(one.c_str(), &first) != 0 || ::stat(other.c_str(), &second) != 0) return std::nullopt;
  return first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

// Throws if the directories differ, or if either cannot be read.
base::Task<> requireSameDirectory(Site& site, Volume volume, std::string path) {
  const std::optional<std::string> inspection = co_await site.workers.inspectVolume(volume.name);
  const std::string mountpoint(base::text(base::parseJson(inspection.value_or("")), "Mountpoint"));
  std::function<std::optional<bool>()> compare = [path, mountpoint] {
    return isSameFile(path, mountpoint);
  };
  const std::optional<bool> isSame = co_await base::offload(site.context.loop, std::move(compare));
  if (isSame == true) co_return;
  if (isSame == false) throw std::runtime_error("the directory was replaced");
  Worker home{site.context.nodeClient, site.peers.reachable(site.peers.self()),
              workerName(volume.id)};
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
  if (!path.starts_with('/') || !site.isHome(volume) || volume.isDirectory()) co_return;
  const std::string difference = co_await errorOf(requireSameDirectory(site, volume, path));
  if (difference.empty()) co_return;
  site.context.log.info("mounting the directory of a volume again",
                        {{"volume", volume.name}, {"reason", difference}});
  co_await site.workers.unmountVolume(volume.id);
}

}  // namespace storage
