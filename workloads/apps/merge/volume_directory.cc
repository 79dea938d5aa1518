#include "workloads/apps/merge/volume_directory.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <system_error>

#include "base/digest.h"

namespace apps {
namespace {

constexpr const char* mergedAttribute = "user.drover.files";
constexpr const char* ownAttribute = "user.drover.kept";
constexpr const char* partialName = ".drover-partial";
constexpr size_t maxMarkBytes = 512;

void requireCall(int64_t result, const char* action, const std::string& path) {
  if (result < 0)
    throw std::system_error(errno, std::generic_category(),
                            std::string("cannot ") + action + " " + (path.empty() ? "." : path));
}

std::string lastName(const std::string& path) {
  return path.empty() ? "." : path.substr(path.rfind('/') + 1);
}

// Returns less than a whole chunk only at the end of the file.
std::string readChunk(int file, const std::string& path) {
  std::string chunk;
  std::array<char, 65536> buffer{};
  while (chunk.size() < docker::chunkBytes) {
    const ssize_t count =
        ::read(file, buffer.data(), std::min(buffer.size(), docker::chunkBytes - chunk.size()));
    requireCall(count, "read", path);
    if (count == 0) break;
    chunk.append(buffer.data(), static_cast<size_t>(count));
  }
  return chunk;
}

void copyChunks(int file, const std::string& path, const docker::TreeEntry& entry,
                const std::string& objects) {
  for (size_t i = 0; i < entry.chunks.size(); i++) {
    const std::string& name = entry.chunks[i];
    const base::Fd source(::open(docker::childPath(objects, name).c_str(), O_RDONLY | O_CLOEXEC));
    requireCall(source.get(), "find the content of", path);
    const std::string chunk = readChunk(source.get(), path);
    if (chunk.size() != entry.sizeOfChunk(i) || base::sha256(chunk) != name)
      throw std::system_error(EIO, std::generic_category(), "the copy of " + path + " is damaged");
    for (std::string_view rest = chunk; !rest.empty();) {
      const ssize_t count = ::write(file, rest.data(), rest.size());
      requireCall(count, "write", path);
      rest.remove_prefix(static_cast<size_t>(count));
    }
  }
}

}  // namespace

VolumeDirectory::VolumeDirectory(const std::string& path)
    : root_(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)) {
  requireCall(root_.get(), "open", path);
}

base::Fd VolumeDirectory::openDirectory(const std::string& path) const {
  const base::Fd parent = path.empty() ? base::Fd() : openDirectory(docker::parentPath(path));
  const base::Fd& above = path.empty() ? root_ : parent;
  if (!above || lastName(path) == "..") return {};
  base::Fd directory(::openat(above.get(), lastName(path).c_str(),
                              O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (!directory && errno != ENOENT && errno != ENOTDIR && errno != ELOOP)
    requireCall(-1, "open", path);
  return directory;
}

base::Fd VolumeDirectory::openEntry(const std::string& path, int flags) const {
  const base::Fd parent = openDirectory(docker::parentPath(path));
  if (!parent) throw std::system_error(ENOENT, std::generic_category(), "cannot open " + path);
  base::Fd entry(::openat(parent.get(), lastName(path).c_str(),
                          flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600));
  requireCall(entry.get(), "open", path);
  return entry;
}

std::optional<docker::TreeEntry> VolumeDirectory::find(const std::string& path) const {
  using Kind = docker::TreeEntry::Kind;
  const base::Fd parent = openDirectory(docker::parentPath(path));
  if (!parent) return std::nullopt;
  struct stat status {};
  const int result = ::fstatat(parent.get(), lastName(path).c_str(), &status, AT_SYMLINK_NOFOLLOW);
  if (result != 0 && errno == ENOENT) return std::nullopt;
  requireCall(result, "examine", path);
  docker::TreeEntry entry{S_ISDIR(status.st_mode)   ? Kind::directory
                          : S_ISREG(status.st_mode) ? Kind::file
                                                    : Kind::link,
                          status.st_mode & 07777U, status.st_uid, status.st_gid};
  if (entry.isFile()) entry.size = static_cast<uint64_t>(status.st_size);
  if (S_ISLNK(status.st_mode)) {
    std::array<char, 4096> target{};
    const ssize_t length =
        ::readlinkat(parent.get(), lastName(path).c_str(), target.data(), target.size());
    requireCall(length, "read", path);
    entry.target.assign(target.data(), static_cast<size_t>(length));
  }
  return entry;
}

bool VolumeDirectory::matches(const std::string& path, const docker::TreeEntry& entry) const {
  const std::optional<docker::TreeEntry> found = find(path);
  if (!found || found->kind != entry.kind || found->size != entry.size ||
      found->target != entry.target)
    return false;
  if (entry.chunks.empty()) return true;
  const base::Fd file = openEntry(path, O_RDONLY);
  for (const std::string& each : entry.chunks) {
    if (base::sha256(readChunk(file.get(), path)) != each) return false;
  }
  return true;
}

std::vector<std::string> VolumeDirectory::list(const std::string& path) const {
  std::vector<std::string> paths;
  base::Fd directory = openDirectory(path);
  if (!directory) return paths;
  const auto close = [](DIR* each) { ::closedir(each); };
  const std::unique_ptr<DIR, decltype(close)> stream(::fdopendir(directory.release()), close);
  requireCall(stream ? 0 : -1, "list", path);
  while (const dirent* each = ::readdir(stream.get())) {
    const std::string_view name = each->d_name;
    if (name != "." && name != "..") paths.push_back(docker::childPath(path, name));
  }
  return paths;
}

void VolumeDirectory::write(const std::string& path, const docker::TreeEntry& entry,
                            const std::string& objects) const {
  const base::Fd parent = openDirectory(docker::parentPath(path));
  const std::string partial = docker::childPath(docker::parentPath(path), partialName);
  remove(partial);
  if (entry.isDirectory()) {
    requireCall(::mkdirat(parent.get(), partialName, 0700), "create", path);
  } else if (entry.isFile()) {
    const base::Fd file = openEntry(partial, O_WRONLY | O_CREAT | O_EXCL);
    copyChunks(file.get(), path, entry, objects);
    requireCall(::fsync(file.get()), "write", path);
  } else {
    requireCall(::symlinkat(entry.target.c_str(), parent.get(), partialName), "create", path);
  }
  setOwner(partial, entry.owner, entry.group);
  if (entry.kind != docker::TreeEntry::Kind::link) setMode(partial, entry.mode);
  const std::optional<docker::TreeEntry> present = find(path);
  if (present && (present->isDirectory() || entry.isDirectory())) remove(path);
  requireCall(::renameat(parent.get(), partialName, parent.get(), lastName(path).c_str()),
              "replace", path);
}

void VolumeDirectory::remove(const std::string& path) const {
  const std::optional<docker::TreeEntry> found = find(path);
  if (!found) return;
  for (const std::string& each : list(path)) remove(each);
  const base::Fd parent = openDirectory(docker::parentPath(path));
  requireCall(
      ::unlinkat(parent.get(), lastName(path).c_str(), found->isDirectory() ? AT_REMOVEDIR : 0),
      "remove", path);
}

void VolumeDirectory::setMode(const std::string& path, uint32_t mode) const {
  requireCall(::fchmod(openEntry(path, O_RDONLY).get(), mode), "change the mode of", path);
}

void VolumeDirectory::setOwner(const std::string& path, uint32_t owner, uint32_t group) const {
  const base::Fd parent = openDirectory(docker::parentPath(path));
  const int result =
      ::fchownat(parent.get(), lastName(path).c_str(), owner, group, AT_SYMLINK_NOFOLLOW);
  // With userns-remap, the container has no ID as high as those of some workstations.
  if (result != 0 && errno != EINVAL) requireCall(result, "change the owner of", path);
}

std::string VolumeDirectory::mergedTree() const {
  std::array<char, 64> buffer{};
  const ssize_t length = ::fgetxattr(root_.get(), mergedAttribute, buffer.data(), buffer.size());
  const std::string name(buffer.data(), length < 0 ? 0 : static_cast<size_t>(length));
  return docker::isTreeName(name) ? name : "";
}

void VolumeDirectory::setMergedTree(const std::string& name) const {
  const int result = ::fsetxattr(root_.get(), mergedAttribute, name.data(), name.size(), 0);
  if (result != 0 && errno != ENOTSUP) requireCall(result, "mark", "");
}

std::string VolumeDirectory::markOf(const std::string& path) const {
  std::array<char, maxMarkBytes> buffer{};
  const ssize_t length =
      ::fgetxattr(openEntry(path, O_RDONLY).get(), ownAttribute, buffer.data(), buffer.size());
  return {buffer.data(), length < 0 ? 0 : static_cast<size_t>(length)};
}

void VolumeDirectory::setMark(const std::string& path, std::string_view mark) const {
  const base::Fd entry = openEntry(path, O_RDONLY);
  const int result =
      ::fsetxattr(entry.get(), ownAttribute, mark.data(), std::min(mark.size(), maxMarkBytes), 0);
  if (result != 0 && errno != ENOTSUP) requireCall(result, "mark", path);
}

}  // namespace apps
