#include "storage/jobs/host_paths.h"

#include <climits>
#include <filesystem>
#include <sstream>

#include "base/offload.h"
#include "docker/mount_source.h"
#include "labels/text.h"
#include "storage/model/bind_mounts.h"
#include "storage/replication/home.h"
#include "storage/replication/locate.h"

namespace storage {
namespace {

constexpr size_t maxLocateOutput = 1024 * 1024, maxNestedMounts = 100;
constexpr std::chrono::minutes locateWithin(1);

base::Task<Workers::JobWorker> startHostWorker(Site& site, bool isReadOnly) {
  return site.workers.startJob(site.peers.self(),
                               {.directory = "/", .isDirectoryReadOnly = isReadOnly});
}

base::Task<> appendLocated(std::string& all, std::string bytes) {
  if (all.size() < maxLocateOutput) all += bytes;
  co_return;
}

base::Task<LocatedPath> locateWith(Worker worker, std::string path) {
  const std::unique_ptr<Exec> exec = co_await startProgram(
      std::move(worker), words("locate", std::string("root=") + targetPath, "path=" + path));
  std::string output;
  exec->readInto(std::bind_front(appendLocated, std::ref(output)));
  exec->failAfter(locateWithin, "the file system of " + path + " does not respond");
  const Report report = co_await exec->expect("located");
  co_await exec->expect("exit");
  LocatedPath located{{path},
                      report["exists"] != 0,
                      report["directory"] != 0,
                      report["empty"] != 0,
                      report["identity"]};
  std::istringstream fields(output);
  std::getline(fields, located.directory.realPath, '\0');
  std::getline(fields, located.directory.mountPoint, '\0');
  for (std::string each; std::getline(fields, each, '\0');)
    located.directory.mounts.push_back(std::move(each));
  co_return located;
}

bool overlaps(const std::string& one, const std::string& other) {
  return one == "/" || docker::isWithin(one, other) || docker::isWithin(other, one);
}

// The engine reports its directory without links.
base::Task<std::string> whyRefused(Site& site, LocatedPath located) {
  const catalog::NodeReply info =
      co_await site.workers.callEngine(catalog::changeCall("GET", "/info"));
  requireDone(info, "find the engine's directory");
  const std::string engine(base::text(base::parseJson(info.body), "DockerRootDir"));
  std::error_code ignored;
  const std::string state = std::filesystem::weakly_canonical(
      std::filesystem::path(site.directory).parent_path(), ignored);
  const HostDirectory& directory = located.directory;
  const std::string& real = directory.realPath;
  const std::string subject =
      real == directory.path ? real : directory.path + ", which leads to " + real + ",";
  if (overlaps(real, engine) || overlaps(real, "/var/lib/containerd"))
    co_return subject + " overlaps the engine's data; choose a directory of the application";
  if (!state.empty() && overlaps(real, state))
    co_return subject + " overlaps droverd's data in " + state;
  for (const auto& [id, target] : site.context.store.list(targetKind)) {
    if (overlapsTarget(directory, target))
      co_return subject + " overlaps backup target " + target.name +
          "; choose a directory beside it";
  }
  // A path such as /etc/letsencrypt is never selected by `all`, but can be named.
  if (docker::isSystemPath(real) ? real == "/etc" || real == "/tmp" : !mayHoldUserData(real))
    co_return subject + " belongs to the system; choose a directory of the application";
  if (located.exists && !located.isDirectory)
    co_return subject + " is a file; protect its directory with \"docker drover volume add " +
        directoryName(site, std::filesystem::path(directory.path).parent_path()) + "\"";
  if (directory.mounts.size() > maxNestedMounts)
    co_return subject + " has more than 100 mount points below it";
  co_return std::string();
}

std::string whyElsewhere(const HostDirectory& was, const HostDirectory& now,
                         const std::string& node) {
  if (now.realPath != was.realPath)
    return "its path on node " + node + " now leads to " + now.realPath + " through a link";
  if (now.mountPoint != was.mountPoint)
    return "its path on node " + node + " was on the file system at " + was.mountPoint +
           ", and is now on the one at " + now.mountPoint;
  return {};
}

// Returns 0 unless droverd sees the directory at its place, with the same mounts below it. Blocks.
uint64_t identityAsSeenHere(const HostDirectory& directory) {
  try {
    if (std::filesystem::canonical(directory.path) != directory.realPath) return 0;
    std::vector<std::string> mounts;
    for (const std::string& each : replication::mountPointsBelow(directory.realPath)) {
      if (!each.empty()) mounts.push_back(directory.realPath + each);
    }
    if (mounts != directory.mounts) return 0;
    return replication::identityOf(directory.realPath).value_or(0);
  } catch (const std::exception&) {
    return 0;
  }
}

base::Task<> recordPlace(Site& site, std::string id, HostDirectory directory) {
  Directory::Change change = [&](Volume& each) {
    directory.links = each.directory.links;
    if (!site.isHome(each) || each.directory == directory) return false;
    defineDirectory(each, directory);
    return true;
  };
  co_await site.volumes.update(std::move(id), std::move(change));
}

}  // namespace

bool overlapsTarget(const HostDirectory& directory, const Target& target) {
  return target.isDirectory() &&
         (overlaps(directory.path, target.url) || overlaps(directory.realPath, target.url));
}

bool isUnmounted(const std::string& lossReason) {
  return lossReason.contains(" was on the file system at ");
}

std::string directoryName(const Site& site, const std::string& path) {
  return site.peers.nameOf(site.peers.self()) + ":" + path;
}

base::Task<LocatedPath> locatePath(Site& site, std::string path) {
  if (!path.starts_with('/') || path.size() >= PATH_MAX || labels::hasControls(path))
    throw base::ApiError(400, labels::shown(path) + " is not an absolute path");
  const Workers::JobWorker worker = co_await startHostWorker(site, true);
  LocatedPath located = co_await locateWith(*worker, docker::cleanSource(path));
  located.refusal = co_await whyRefused(site, located);
  co_return located;
}

base::Task<std::map<std::string, std::string>> realPathsOf(Site& site,
                                                           std::set<std::string> paths) {
  const Workers::JobWorker worker = co_await startHostWorker(site, true);
  std::map<std::string, std::string> found;
  for (const std::string& path : paths) {
    try {
      const LocatedPath located = co_await locateWith(*worker, path);
      found[path] = located.directory.realPath;
    } catch (const std::exception& error) {
      site.context.log.warn("cannot resolve a bind mount",
                            {{"path", path}, {"reason", error.what()}});
      found[path] = path;
    }
  }
  co_return found;
}

base::Task<> createDirectory(Site& site, LocatedPath located) {
  if (!located.refusal.empty()) throw base::ApiError(409, located.refusal);
  if (located.exists) co_return;
  const Workers::JobWorker worker = co_await startHostWorker(site, false);
  co_await runProgram(*worker, words("create", std::string("root=") + targetPath,
                                     "path=" + located.directory.realPath));
}

// droverd's own look saves the helper only if it finds the very directory that was checked before.
base::Task<PathCheck> checkPath(Site& site, Volume volume) {
  if (site.workers.isChecked(volume.id) && !volume.loss) {
    std::function<uint64_t()> look = std::bind_front(identityAsSeenHere, volume.directory);
    const uint64_t seen = co_await base::offload(site.context.loop, std::move(look));
    if (seen != 0 && seen == site.reports.of(volume).identity) co_return PathCheck{"", seen};
  }
  LocatedPath now = co_await locatePath(site, volume.directory.path);
  now.directory.links = volume.directory.links;
  const std::string node = site.peers.nameOf(volume.home);
  PathCheck check{whyElsewhere(volume.directory, now.directory, node), now.identity};
  if (check.loss.empty() && !now.isDirectory) check.loss = "it is missing on node " + node;
  if (check.loss.empty() && now.directory != volume.directory && now.refusal.empty())
    co_await errorOf(recordPlace(site, volume.id, now.directory));
  co_return check;
}

base::Task<> provideDirectory(Site& site, Volume volume) {
  const LocatedPath now = co_await locatePath(site, volume.directory.path);
  const std::string why =
      whyElsewhere(volume.directory, now.directory, site.peers.nameOf(volume.home));
  if (!why.empty())
    throw base::ApiError(409, "cannot write to " + volume.name + ", because " + why +
                                  "; mount its disk, or confirm the change with \"docker drover "
                                  "volume accept " +
                                  volume.name + "\"");
  co_await createDirectory(site, now);
  if (!now.exists) co_await site.workers.unmountVolume(volume.id);
}

base::Task<> acceptPath(Site& site, Volume volume, bool mayFollowLinks) {
  const LocatedPath now = co_await locatePath(site, volume.directory.path);
  if (!mayFollowLinks && now.directory.realPath != volume.directory.realPath)
    throw base::ApiError(403, volume.name +
                                  " now leads to another directory through a link, which "
                                  "only an admin can accept");
  co_await createDirectory(site, now);
  co_await recordPlace(site, volume.id, now.directory);
}

base::Task<std::string> sparedByRestore(Site& site, Volume volume, Worker writer) {
  if (!volume.isDirectory()) co_return "exclude=";
  const LocatedPath now = co_await locatePath(site, volume.directory.path);
  const Report mounted = co_await runProgram(
      std::move(writer), words("describe", std::string("path=") + livePath), "described");
  std::string why = whyElsewhere(volume.directory, now.directory, site.peers.nameOf(volume.home));
  if (why.empty() && mounted["identity"] != now.identity) why = "it was replaced just now";
  if (!why.empty())
    throw base::ApiError(409, "cannot write to " + volume.name + ", because " + why);
  co_return "exclude=" + exclusionsOf(volume, now.directory.mounts);
}

}  // namespace storage
