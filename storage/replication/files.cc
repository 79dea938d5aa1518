#include "storage/replication/files.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <filesystem>
#include <stdexcept>
#include <system_error>

#include "storage/replication/disk_full.h"

namespace replication {

void throwErrno(std::string_view action, std::string_view path) {
  const int error = errno;
  std::string what = "cannot " + std::string(action);
  if (!path.empty()) what.append(" ").append(path.substr(0, 300));
  throw std::system_error(error, std::generic_category(), what);
}

void require(int64_t result, std::string_view action, std::string_view path) {
  if (result < 0) throwErrno(action, path);
}

base::Fd openBeneath(int directory, std::string_view path, int flags, mode_t mode) {
  if (path.size() >= PATH_MAX) {
    const size_t slash = path.rfind('/', PATH_MAX - 1);
    const base::Fd middle =
        slash == path.npos ? base::Fd() : openBeneath(directory, path.substr(0, slash), O_PATH);
    return middle ? openBeneath(middle.get(), path.substr(slash + 1), flags, mode) : base::Fd();
  }
  const std::string name(path.empty() ? "." : path);
  open_how how{.flags = static_cast<uint64_t>(flags | O_CLOEXEC),
               .mode = mode,
               .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
  base::Fd fd(static_cast<int>(::syscall(SYS_openat2, directory, name.c_str(), &how, sizeof how)));
  if (!fd && errno == ENOSYS) throw std::runtime_error("storage needs Linux 5.6 or later");
  return fd;
}

base::Fd openDirectory(const std::string& path) {
  base::Fd fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd) throwErrno("open", path);
  return fd;
}

base::Fd createDirectory(const std::string& path) {
  std::filesystem::create_directories(path);
  return openDirectory(path);
}

struct stat statusOf(int fd) {
  struct stat status {};
  require(::fstat(fd, &status), "stat a file");
  return status;
}

int64_t nanosecondsOf(const timespec& time) {
  return time.tv_sec * 1'000'000'000 + time.tv_nsec;
}

std::vector<std::string> readNames(int directory) {
  std::vector<std::string> names;
  alignas(dirent64) std::array<char, 32 * 1024> buffer;
  require(::lseek(directory, 0, SEEK_SET), "rewind a directory");
  for (;;) {
    const ssize_t size = ::getdents64(directory, buffer.data(), buffer.size());
    if (size == 0 || (size < 0 && errno == ENOENT)) break;  // ENOENT: it was removed meanwhile
    require(size, "list a directory");
    for (ssize_t at = 0; at < size;) {
      const auto* entry = reinterpret_cast<const dirent64*>(buffer.data() + at);
      const std::string_view name(buffer.data() + at + offsetof(dirent64, d_name));
      if (name != "." && name != "..") names.emplace_back(name);
      at += entry->d_reclen;
    }
  }
  return names;
}

std::vector<std::string> listDirectory(int directory) {
  std::vector<std::string> names = readNames(directory);
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

void removeEntry(int directory, const std::string& name, size_t depth) {
  if (::unlinkat(directory, name.c_str(), 0) == 0 || errno == ENOENT) return;
  if (errno != EISDIR) throwErrno("remove", name);
  if (depth > maxDepth + 2) throw std::runtime_error("directories are nested too deeply");
  const base::Fd inner = openBeneath(directory, name, O_RDONLY | O_DIRECTORY);
  if (!inner) throwErrno("open", name);
  for (const std::string& each : listDirectory(inner.get()))
    removeEntry(inner.get(), each, depth + 1);
  require(::unlinkat(directory, name.c_str(), AT_REMOVEDIR), "remove", name);
}

namespace {

// Calls `step(done)` until it has transferred `size` bytes or returns 0.
template <class Step>
size_t transfer(size_t size, const char* action, Step step) {
  size_t done = 0;
  while (done < size) {
    const ssize_t count = step(done);
    if (count == 0) break;
    if (count < 0 && errno != EINTR) throwErrno(action);
    if (count > 0) done += static_cast<size_t>(count);
  }
  return done;
}

}  // namespace

size_t readFully(int fd, std::span<char> buffer) {
  return transfer(buffer.size(), "read", [&](size_t done) {
    return ::read(fd, buffer.data() + done, buffer.size() - done);
  });
}

size_t readFullyAt(int fd, std::span<char> buffer, uint64_t offset) {
  return transfer(buffer.size(), "read", [&](size_t done) {
    return ::pread(fd, buffer.data() + done, buffer.size() - done,
                   static_cast<off_t>(offset + done));
  });
}

void writeFully(int fd, std::string_view bytes) {
  const size_t written = transfer(bytes.size(), "write", [&](size_t done) {
    return ::write(fd, bytes.data() + done, bytes.size() - done);
  });
  if (written < bytes.size()) throw std::runtime_error("a write was incomplete");
}

void writeFullyAt(int fd, std::string_view bytes, uint64_t offset) {
  const size_t written = transfer(bytes.size(), "write", [&](size_t done) {
    return ::pwrite(fd, bytes.data() + done, bytes.size() - done,
                    static_cast<off_t>(offset + done));
  });
  if (written < bytes.size()) throw std::runtime_error("a write was incomplete");
}

// As in df, blocks that are reserved for root count as neither used nor free.
void requireFreeSpace(int fd, uint64_t percent, uint64_t bytes) {
  struct statvfs disk {};
  require(::fstatvfs(fd, &disk), "measure the free space");
  const uint64_t available = disk.f_bavail * disk.f_frsize;
  const uint64_t total = available + (disk.f_blocks - disk.f_bfree) * disk.f_frsize;
  if (total > 0 && available < bytes + total / 100 * percent)
    throw std::runtime_error(
        std::string(diskFullError) + ": " + std::to_string(available >> 20) +
        " MiB are free, and " +
        (percent == 0 ? std::to_string((bytes >> 20) + 1) + " MiB are needed"
                      : std::to_string(percent) + "% must stay free (setting storage_min_free)"));
}

}  // namespace replication
