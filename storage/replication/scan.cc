#include "storage/replication/scan.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/vfs.h>

#include <cerrno>
#include <climits>
#include <stdexcept>

#include "storage/replication/attributes.h"
#include "storage/replication/files.h"

namespace replication {
namespace {

constexpr size_t maxClones = 400;  // each holds a file descriptor

template <class... Numbers>
uint64_t digestOfNumbers(Numbers... numbers) {
  const std::array all{static_cast<uint64_t>(numbers)...};
  return digestOf({reinterpret_cast<const char*>(all.data()), sizeof all}, 0) | 1;
}

uint64_t sourceOf(const struct stat& status) {
  return digestOfNumbers(status.st_dev, status.st_ino);
}

// The device number is left out, because it can change with a reboot.
uint64_t stampOf(const struct stat& status) {
  return digestOfNumbers(status.st_ino, status.st_size, status.st_mtim.tv_sec,
                         status.st_mtim.tv_nsec, status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
}

// Returns whether errno says that the application has replaced the entry, or holds a lease on it.
bool wasReplaced() {
  return errno == ENOENT || errno == ELOOP || errno == ENOTDIR || errno == ENXIO ||
         errno == EWOULDBLOCK || errno == ESTALE;
}

bool differs(const FileDiff::Source& file, Inode inode, uint64_t seed) {
  BatchWriter unused([](std::string_view) {});
  FileDiff(unused, seed).update(file, inode, false);
  return unused.count() > 0;
}

}  // namespace

int64_t twoSecondsAgo() {
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  return nanosecondsOf(now) - 2'000'000'000;
}

ScanResult Scan::run(int root) {
  struct statfs disk {};
  require(::fstatfs(root, &disk), "examine the volume's file system");
  // On these file systems, sync_file_range succeeds without cleaning any page.
  canFlush_ = !options_.isCapture && disk.f_type != TMPFS_MAGIC && disk.f_type != RAMFS_MAGIC &&
              disk.f_type != OVERLAYFS_SUPER_MAGIC;
  scanDirectory(root, index_.root, 0);
  return result_;
}

void Scan::markOutsideLinks() {
  for (const auto& [source, first] : links_) first.inode->isLinkedOutside = first.unseenNames > 0;
}

void Scan::finish() {
  for (const Clone& each : clones_)
    diff_.update({each.fd.get(), each.size, each.path, each.attributes}, *each.inode, false);
  clones_.clear();
  out_.flush();
}

void Scan::scanDirectory(int fd, Entry& entry, size_t depth) {
  if (depth >= maxDepth)
    throw std::runtime_error("directories are nested more than " + std::to_string(maxDepth) +
                             " deep in " + path_.substr(0, 100));
  const int64_t recentSince = recentSince_ = options_.recentSince();
  const struct stat status = statusOf(fd);
  const bool isListed = isCurrent(entry, Entry::Type::directory, status);
  const uint64_t skippedBefore = result_.skipped;
  bool isTouched = !isListed && mergeNames(fd, entry);
  for (Entry& child : entry.children) {
    enter(child.name);
    isTouched = scanEntry(fd, child, depth) || isTouched;
    leave(child.name);
  }
  std::erase_if(entry.children,
                [](const Entry& each) { return each.type == Entry::Type::missing; });
  const bool hasSkipped = result_.skipped > skippedBefore;
  if (isListed && !isTouched && !hasSkipped) return;

  // The attributes come last, because each change within a directory sets its mtime.
  const std::string attributes = readAttributes(fd, status);
  const uint64_t digest = digestOf(attributes, index_.seed);
  if (isTouched || digest != entry.inode->attributes)
    out_.add({Operation::Kind::attributes, path_, 0, 0, attributes});
  entry.inode->attributes = digest;
  remember(*entry.inode, status, hasSkipped || nanosecondsOf(status.st_ctim) >= recentSince);
}

bool Scan::mergeNames(int fd, Entry& entry) {
  std::vector<std::string> names = listDirectory(fd);
  std::vector<Entry> merged;
  merged.reserve(names.size());
  bool hasRemoved = false;
  auto known = entry.children.begin();
  auto removeBefore = [&](const std::string* name) {
    for (; known != entry.children.end() && (!name || known->name < *name); ++known) {
      enter(known->name);
      out_.add({Operation::Kind::remove, path_});
      leave(known->name);
      hasRemoved = true;
    }
  };
  for (std::string& name : names) {
    removeBefore(&name);
    const bool isKnown = known != entry.children.end() && known->name == name;
    merged.push_back(isKnown ? std::move(*known++) : Entry{std::move(name)});
  }
  removeBefore(nullptr);
  entry.children = std::move(merged);
  return hasRemoved;
}

bool Scan::scanEntry(int directory, Entry& entry, size_t depth) {
  struct stat status {};
  const bool isExcluded = options_.excluded.matches(path_);
  if (!isExcluded && ::fstatat(directory, entry.name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0)
    return skip();
  if (S_ISREG(status.st_mode)) return scanFile(directory, entry, status);
  if (isExcluded || S_ISSOCK(status.st_mode)) {
    if (entry.type == Entry::Type::missing) return false;
    out_.add({Operation::Kind::remove, path_});
    entry = {entry.name};
    return true;
  }
  if (!S_ISDIR(status.st_mode)) return scanOther(directory, entry, status);

  const base::Fd fd = openBeneath(directory, entry.name, O_RDONLY | O_DIRECTORY);
  if (!fd) return skip();
  const bool isNew = entry.type != Entry::Type::directory;
  if (isNew) {
    out_.add({Operation::Kind::directory, path_});
    entry = {entry.name, Entry::Type::directory, std::make_shared<Inode>()};
  }
  scanDirectory(fd.get(), entry, depth + 1);
  return isNew;
}

bool Scan::scanFile(int directory, Entry& entry, const struct stat& status) {
  const uint64_t source = sourceOf(status);
  if (const auto first = links_.find(source); first != links_.end()) {
    first->second.unseenNames--;
    if (entry.inode == first->second.inode) return false;
    out_.add({Operation::Kind::hardLink, path_, 0, 0, first->second.path});
    entry = {entry.name, Entry::Type::file, first->second.inode};
    return true;
  }
  const uint64_t skippedBefore = result_.skipped;
  const bool isNew =
      !isCurrent(entry, Entry::Type::file, status) && readFile(directory, entry, source);
  if (status.st_nlink > 1 && result_.skipped == skippedBefore)
    links_.emplace(source,
                   FirstLink{path_, entry.inode, static_cast<int64_t>(status.st_nlink) - 1});
  return isNew;
}

bool Scan::readFile(int directory, Entry& entry, uint64_t source) {
  const base::Fd fd = openBeneath(directory, entry.name, O_RDONLY | O_NONBLOCK | O_NOCTTY);
  if (!fd) return skip();
  const int64_t recentSince = options_.recentSince();
  const struct stat status = statusOf(fd.get());
  if (!S_ISREG(status.st_mode) || sourceOf(status) != source) {
    errno = ESTALE;
    return skip();
  }
  const bool isFlushed =
      canFlush_ && ::sync_file_range(fd.get(), 0, 0,
                                     SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE |
                                         SYNC_FILE_RANGE_WAIT_AFTER) == 0;

  const auto size = static_cast<uint64_t>(status.st_size);
  const std::string attributes = readAttributes(fd.get(), status);
  const FileDiff::Source file{fd.get(), size, path_, attributes};
  // An inode with other names on the replica is updated in place only for the same source file.
  const bool isNew =
      entry.type != Entry::Type::file ||
      (entry.inode.use_count() > 1 && entry.inode->source != 0 && entry.inode->source != source) ||
      (entry.inode->isLinkedOutside && differs(file, *entry.inode, index_.seed));
  if (isNew) {
    out_.add({Operation::Kind::createFile, path_, size});
    entry = {entry.name, Entry::Type::file, std::make_shared<Inode>()};
  }
  if (!clone(fd.get(), file, entry.inode))
    result_.readBytes += diff_.update(file, *entry.inode, isNew);
  remember(*entry.inode, status, !isFlushed || nanosecondsOf(status.st_ctim) >= recentSince);
  return isNew;
}

bool Scan::clone(int fd, const FileDiff::Source& source, const std::shared_ptr<Inode>& inode) {
  if (options_.cloneDirectory < 0 || !canClone_ || source.size < options_.cloneFrom ||
      clones_.size() == maxClones)
    return false;
  base::Fd copy(::openat(options_.cloneDirectory, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  if (!copy || ::ioctl(copy.get(), FICLONE, fd) != 0) {
    canClone_ = errno == EINVAL;  // a property of this file, such as btrfs's nodatacow
    return false;
  }
  clones_.push_back({std::move(copy), source.size, path_, std::string(source.attributes), inode});
  result_.clones++;
  return true;
}

bool Scan::scanOther(int directory, Entry& entry, const struct stat& status) {
  if (isCurrent(entry, Entry::Type::other, status)) return false;
  Operation create{Operation::Kind::special, path_, status.st_mode & S_IFMT, status.st_rdev};
  std::string target;
  if (S_ISLNK(status.st_mode)) {
    target.resize(PATH_MAX);
    const ssize_t size = ::readlinkat(directory, entry.name.c_str(), target.data(), target.size());
    if (size < 0 && errno == EINVAL) errno = ESTALE;
    if (size < 0) return skip();
    target.resize(static_cast<size_t>(size));
    create = {Operation::Kind::symlink, path_, 0, 0, target};
  }
  const std::string attributes = readAttributes(-1, status);
  const uint64_t digest = digestOfNumbers(
      digestOf(attributes, index_.seed), digestOf(target, index_.seed), create.size, create.offset);
  const bool isNew = entry.type != Entry::Type::other || entry.inode->attributes != digest;
  if (isNew) {
    out_.add(create);
    out_.add({Operation::Kind::attributes, path_, 0, 0, attributes});
    entry = {entry.name, Entry::Type::other, std::make_shared<Inode>()};
    entry.inode->attributes = digest;
  }
  remember(*entry.inode, status, nanosecondsOf(status.st_ctim) >= recentSince_);
  return isNew;
}

// A directory is listed again when the exclusions have changed.
uint64_t Scan::currentStamp(const struct stat& status) const {
  return stampOf(status) ^ (S_ISDIR(status.st_mode) ? options_.excluded.digest() << 1 : 0);
}

bool Scan::isCurrent(const Entry& entry, Entry::Type type, const struct stat& status) const {
  return entry.type == type && !entry.inode->isSuspect &&
         entry.inode->stamp == currentStamp(status);
}

void Scan::remember(Inode& inode, const struct stat& status, bool isSuspect) {
  const uint64_t stamp = currentStamp(status);
  result_.changed += inode.stamp != stamp;
  inode.stamp = stamp;
  inode.source = sourceOf(status);
  inode.isSuspect = isSuspect;
  result_.suspects += isSuspect;
  result_.examined++;
  if (isSuspect && S_ISREG(status.st_mode))
    result_.suspectBytes += static_cast<uint64_t>(std::min(status.st_size, status.st_blocks * 512));
}

// Leaves the entry as the index has it. Its directory becomes suspect.
bool Scan::skip() {
  if (!wasReplaced()) throwErrno("read", path_);
  result_.skipped++;
  return false;
}

void Scan::enter(const std::string& name) {
  if (!path_.empty()) path_ += '/';
  path_ += name;
}

void Scan::leave(const std::string& name) {
  path_.resize(path_.size() - std::min(path_.size(), name.size() + 1));
}

}  // namespace replication
