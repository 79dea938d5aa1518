#include "operations/cleanup/disk_use.h"

#include <sys/statvfs.h>

#include <algorithm>

#include "base/offload.h"
#include "cluster/catalog/disk_space.h"

namespace cleanup {
namespace {

constexpr int pressureMargin = 10;  // percentage points

// Blocks. The disk is full if the use of its space or inodes has reached `limit` percent.
catalog::DiskSpace fullestOf(const std::vector<std::string>& directories, int limit) {
  catalog::DiskSpace space;
  for (const std::string& each : directories) {
    struct statvfs disk {};
    if (::statvfs(each.c_str(), &disk) != 0) continue;
    const auto used = static_cast<int64_t>((disk.f_blocks - disk.f_bfree) * disk.f_frsize);
    const auto free = static_cast<int64_t>(disk.f_bavail * disk.f_frsize);
    const auto inodes = static_cast<int64_t>(disk.f_files);
    const int64_t usedInodes = inodes - static_cast<int64_t>(disk.f_favail);
    space.free = std::min(space.free, free);
    space.room = std::min(space.room, (used + free) / 100 * limit - used);
    space.isFull |= space.room <= 0 || (inodes > 0 && usedInodes >= inodes / 100 * limit);
  }
  return space;
}

}  // namespace

base::Task<bool> DiskUse::measure() {
  if (directories_.empty()) {
    const catalog::NodeReply info =
        co_await c_.nodeClient.get(catalog::NodeClient::here(), "/info");
    if (!info.done) co_return false;
    directories_.emplace_back(base::text(base::parseJson(info.body), "DockerRootDir"));
    // The engine does not tell where a containerd of the system has its data.
    if (info.body.contains("io.containerd.snapshotter."))
      directories_.emplace_back("/var/lib/containerd");
  }
  const auto limit = static_cast<int>(settings_.cleanupAbove - (fullSince_ ? pressureMargin : 0));
  auto work = [directories = directories_, limit] { return fullestOf(directories, limit); };
  const catalog::DiskSpace now = co_await base::offload(c_.loop, std::move(work));
  const catalog::DiskSpace published = catalog::diskSpaceOf(c_.records, c_.nodes.self());
  if (!now.isFull) fullSince_.reset();
  if (now.isFull && (!fullSince_ || !published.isFull)) fullSince_ = c_.loop.now();
  // Every node receives each change, so small ones are left out.
  if (now.isFull != published.isFull || std::abs(now.free - published.free) > now.free / 20 ||
      std::abs(now.room / 2 - published.room / 2) > now.free / 40)
    c_.records.put(catalog::diskSpaceRecord, base::encodeJson(now));
  co_return now.isFull;
}

bool DiskUse::countsAsFull(const cluster::NodeId& node) const {
  if (!catalog::diskSpaceOf(c_.records, node).isFull) return false;
  return node != c_.nodes.self() || (fullSince_ && c_.loop.now() - *fullSince_ >= knownAfter);
}

}  // namespace cleanup
