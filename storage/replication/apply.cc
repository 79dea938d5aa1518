#include "storage/replication/apply.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <stdexcept>

#include "storage/replication/attributes.h"
#include "storage/replication/files.h"
#include "storage/replication/frame.h"
#include "storage/replication/index.h"

namespace replication {
namespace {

// Returns the parent and the last component.
std::pair<std::string_view, std::string> splitPath(std::string_view path) {
  const size_t slash = path.rfind('/');
  return {path.substr(0, slash == path.npos ? 0 : slash), std::string(path.substr(slash + 1))};
}

// Returns 0 if it does not exist.
mode_t typeOf(int directory, const std::string& name) {
  struct stat status {};
  const bool exists = ::fstatat(directory, name.c_str(), &status, AT_SYMLINK_NOFOLLOW) == 0;
  return exists ? status.st_mode & S_IFMT : 0;
}

}  // namespace

void Applier::apply(const Operation& operation) {
  using enum Operation::Kind;
  if (operation.kind == data || operation.kind == hole) return writeToFile(operation);
  file_ = {};
  if (operation.kind == directory) return makeDirectory(operation.path);
  if (operation.kind == createFile || operation.kind == updateFile) return openFile(operation);
  const auto [parent, name] = locate(operation.path);
  if (operation.kind == attributes) {
    const base::Fd fd = openBeneath(parent, name, O_PATH | O_NOFOLLOW);
    if (!fd) throwErrno("open", operation.path);
    return writeAttributes(fd.get(), decodeAttributes(operation.bytes), operation.path);
  }
  if (operation.kind == remove && !kept_.isEmpty()) {
    removeUnlessKept(parent, name, std::string(operation.path), 0);
    return;
  }
  clearPlace(operation.path);
  if (operation.kind != remove) makeNode(operation);
}

// A directory that still has kept entries is renamed, because no snapshot has them.
void Applier::clearPlace(std::string_view path) {
  const auto [parent, name] = locate(path);
  if (kept_.isEmpty() || typeOf(parent, name) != S_IFDIR) {
    removeEntry(parent, name);
    return;
  }
  if (removeUnlessKept(parent, name, std::string(path), 0)) return;
  constexpr size_t maxStem = 200;
  std::string aside;
  for (int number = 1; aside.empty() || typeOf(parent, aside) != 0; number++)
    aside = name.substr(0, maxStem) + ".excluded-" + std::to_string(number);
  require(::renameat(parent, name.c_str(), parent, aside.c_str()), "rename", path);
}

// Returns whether the entry is gone.
bool Applier::removeUnlessKept(int parent, const std::string& name, const std::string& path,
                               size_t depth) {
  if (kept_.matches(path)) return false;
  bool isEmptied = true;
  if (const base::Fd directory = openBeneath(parent, name, O_RDONLY | O_DIRECTORY);
      directory && depth < maxDepth) {
    for (const std::string& each : listDirectory(directory.get())) {
      if (!removeUnlessKept(directory.get(), each, (path + "/").append(each), depth + 1))
        isEmptied = false;
    }
  }
  if (isEmptied) removeEntry(parent, name);
  return isEmptied;
}

// An operation on a directory itself has another parent, so the cached one is never stale.
Applier::Place Applier::locate(std::string_view path) {
  auto [parent, name] = splitPath(path);
  if (!directory_ || parent != directoryPath_) {
    directoryPath_ = parent;
    directory_ = openBeneath(root_, parent, O_PATH | O_DIRECTORY);
    if (!directory_) throwErrno("open", parent);
  }
  return {directory_.get(), std::move(name)};
}

void Applier::makeDirectory(std::string_view path) {
  const auto [parent, name] = locate(path);
  if (typeOf(parent, name) == S_IFDIR) return;
  removeEntry(parent, name);
  require(::mkdirat(parent, name.c_str(), 0700), "create", path);
}

void Applier::openFile(const Operation& operation) {
  const auto [parent, name] = locate(operation.path);
  int flags = O_WRONLY | O_NONBLOCK;
  if (operation.kind == Operation::Kind::createFile) {
    clearPlace(operation.path);
    flags |= O_CREAT | O_EXCL;
  } else if (typeOf(parent, name) != S_IFREG) {
    throw std::runtime_error("the replica lacks the file " + std::string(operation.path));
  }
  file_ = openBeneath(parent, name, flags, flags & O_CREAT ? 0600 : 0);
  if (!file_) throwErrno("open", operation.path);
  fileSize_ = operation.size;
  require(::ftruncate(file_.get(), static_cast<off_t>(fileSize_)), "resize", operation.path);
}

void Applier::writeToFile(const Operation& operation) {
  const bool isHole = operation.kind == Operation::Kind::hole;
  const uint64_t size = isHole ? operation.size : operation.bytes.size();
  if (!file_ || size > blockSize || operation.offset + size > fileSize_)
    throwMalformed("data outside of a file");
  if (!isHole) return writeFullyAt(file_.get(), operation.bytes, operation.offset);
  if (::fallocate(file_.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                  static_cast<off_t>(operation.offset), static_cast<off_t>(size)) != 0)
    writeFullyAt(file_.get(), std::string(size, '\0'), operation.offset);
}

void Applier::makeNode(const Operation& operation) {
  const auto [parent, name] = locate(operation.path);
  if (operation.kind == Operation::Kind::symlink) {
    require(::symlinkat(std::string(operation.bytes).c_str(), parent, name.c_str()), "create",
            operation.path);
  } else if (operation.kind == Operation::Kind::special) {
    require(::mknodat(parent, name.c_str(), static_cast<mode_t>(operation.size) | 0600,
                      operation.offset),
            "create the special file", operation.path);
  } else {
    const auto [targetParent, targetName] = splitPath(operation.bytes);
    const base::Fd from = openBeneath(root_, targetParent, O_PATH | O_DIRECTORY);
    if (!from) throwErrno("open", targetParent);
    require(::linkat(from.get(), targetName.c_str(), parent, name.c_str(), 0), "link",
            operation.path);
  }
}

}  // namespace replication
