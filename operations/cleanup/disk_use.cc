#include "operations/cleanup/disk_use.h"

#include <sys/statvfs.h>

#include <algorithm>

#include "base/offload.h"
#include "cluster/catalog/full_disk.h"

namespace cleanup {
namespace {

constexpr int pressureMargin = 10;  // percentage points

// Blocks. Returns the highest use of space or inodes.
int fullestOf(const std::vector<std::string>& directories) {
  double fullest = 0;
  for (const std::string& each : directories) {
    struct statvfs disk {};
    if (::statvfs(each.c_str(), &disk) != 0) continue;
    const auto used = static_cast<double>(disk.f_blocks - disk.f_bfree);
    if (used > 0) fullest = std::max(fullest, used / (used + static_cast<double>(disk.f_bavail)));
    if (disk.f_files > 0)
      fullest = std::max(
          fullest, 1 - static_cast<double>(disk.f_favail) / static_cast<double>(disk.f_files));
  }
  return static_cast<int>(fullest * 100);
}

}  // namespace

// Returns 0 while the engine does not respond.
base::Task<int> DiskUse::usedPercent() {
  if (directories_.empty()) {
    const catalog::NodeReply info =
        co_await c_.nodeClient.get(catalog::NodeClient::here(), "/info");
    if (!info.done) co_return 0;
    directories_.emplace_back(base::text(base::parseJson(info.body), "DockerRootDir"));
    // The engine does not tell where a containerd of the system has its data.
    if (info.body.find("io.containerd.snapshotter.") != std::string::npos)
      directories_.emplace_back("/var/lib/containerd");
  }
  auto measure = [directories = directories_] { return fullestOf(directories); };
  co_return co_await base::offload(c_.loop, std::move(measure));
}

base::Task<bool> DiskUse::measure() {
  const int used = co_await usedPercent();
  const bool isFull =
      fullSince_ ? used > settings_.cleanupAbove - pressureMargin : used >= settings_.cleanupAbove;
  const bool isPublished = catalog::hasFullDisk(c_.records, c_.nodes.self());
  if (!isFull) {
    fullSince_.reset();
    if (isPublished) c_.records.erase(catalog::fullDiskRecord);
  } else if (!fullSince_ || !isPublished) {
    fullSince_ = c_.loop.now();
    c_.records.put(catalog::fullDiskRecord, "{}");
  }
  co_return isFull;
}

bool DiskUse::countsAsFull(const cluster::NodeId& node) const {
  if (!catalog::hasFullDisk(c_.records, node)) return false;
  return node != c_.nodes.self() || (fullSince_ && c_.loop.now() - *fullSince_ >= knownAfter);
}

}  // namespace cleanup
