#include "storage/replication/home.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>

#include "storage/replication/index.h"

namespace replication {
namespace {

constexpr const char* markName = "home";
constexpr const char* firstMountPath = "/tmp/mounted";
constexpr int64_t zfsMagic = 0x2fc12fc1;
// Others can give a directory a new inode number with each mount.
constexpr std::array<int64_t, 5> stableFileSystems{EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC,
                                                   BTRFS_SUPER_MAGIC, F2FS_SUPER_MAGIC, zfsMagic};

// Returns the directory that is mounted at `path`. The kernel follows renames, and marks a removal.
std::string mountedDirectory(const std::string& path) {
  std::ifstream mounts("/proc/self/mountinfo");
  std::string found;
  for (std::string line; std::getline(mounts, line);) {
    std::string skipped, root, point;
    std::istringstream(line) >> skipped >> skipped >> skipped >> root >> point;
    if (point == path) found = root;
  }
  return found;
}

// Returns when the oldest of the first entries was created, or 0 if that is unknown.
uint64_t oldestBirthIn(const std::string& tree) {
  constexpr int examinedEntries = 1000;
  uint64_t oldest = 0;
  int count = 0;
  for (const auto& entry : std::filesystem::directory_iterator(tree)) {
    struct statx status {};
    if (++count > examinedEntries) break;
    if (entry.path().filename() == "lost+found" ||
        ::statx(AT_FDCWD, entry.path().c_str(), AT_SYMLINK_NOFOLLOW, STATX_BTIME, &status) != 0 ||
        (status.stx_mask & STATX_BTIME) == 0)
      continue;
    const auto born = static_cast<uint64_t>(status.stx_btime.tv_sec);
    oldest = oldest == 0 ? born : std::min(oldest, born);
  }
  return oldest;
}

bool hasMoved(const std::string& tree) {
  std::string first;
  return std::ifstream(firstMountPath) >> first && first != mountedDirectory(tree);
}

}  // namespace

std::optional<uint64_t> identityOf(const std::string& path) {
  struct statx status {};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_INO | STATX_BTIME, &status) != 0) {
    if (errno != ENOENT) throwErrno("examine", path);
    return std::nullopt;
  }
  return digestOf(std::to_string(status.stx_ino) + " " + std::to_string(status.stx_btime.tv_sec) +
                      " " + std::to_string(status.stx_btime.tv_nsec),
                  0);
}

void rememberMount(const std::string& tree) {
  std::ofstream(firstMountPath) << mountedDirectory(tree) << "\n";
}

void describe(const Channel& channel, const std::string& path) {
  const std::optional<uint64_t> identity = identityOf(path);
  channel.report("described", {{"exists", identity.has_value()},
                               {"empty", !identity || std::filesystem::is_empty(path)},
                               {"identity", identity.value_or(0)}});
}

void examineHome(const Channel& channel, const std::string& tree, const std::string& store) {
  const std::optional<uint64_t> identity = identityOf(tree);
  if (!identity) return channel.report("examined", {{"exists", 0}});
  const base::Fd root = openDirectory(tree);
  struct statfs disk {};
  require(::fstatfs(root.get(), &disk), "examine the volume's file system");
  uint64_t markedTree = 0, markedStore = 0, sequence = 0;
  std::ifstream(store + "/" + markName) >> markedTree >> markedStore;
  std::ifstream(store + "/index/" + sequenceFileName) >> sequence;
  const bool isSameStore = markedStore == identityOf(store);
  channel.report("examined", {{"exists", 1},
                              {"empty", std::filesystem::is_empty(tree)},
                              {"identity", *identity},
                              {"moved", hasMoved(tree)},
                              {"stable", std::ranges::count(stableFileSystems, disk.f_type) > 0},
                              {"memory", disk.f_type == TMPFS_MAGIC},
                              {"changed", statusOf(root.get()).st_ctim.tv_sec},
                              {"filled", oldestBirthIn(tree)},
                              {"marked", isSameStore && markedTree == identity},
                              {"copyOf", isSameStore ? 0 : markedTree},
                              {"sequence", sequence}});
}

bool isMarkedHome(const std::string& tree, const std::string& store) {
  uint64_t marked = 0;
  return std::ifstream(store + "/" + markName) >> marked && marked == identityOf(tree);
}

void markHome(const std::string& tree, const std::string& store) {
  const std::string path = store + "/" + markName, temporary = path + ".new";
  const base::Fd file(::open(temporary.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file) throwErrno("create", temporary);
  writeFully(file.get(), std::to_string(identityOf(tree).value_or(0)) + " " +
                             std::to_string(identityOf(store).value_or(0)) + "\n");
  require(::fsync(file.get()), "sync", temporary);
  require(::rename(temporary.c_str(), path.c_str()), "replace", path);
}

}  // namespace replication
