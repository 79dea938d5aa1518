#pragma once

// File system calls that throw std::system_error. Paths inside a volume are resolved with openat2,
// so that a symbolic link never leads out of it.

#include <sys/stat.h>

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/fd.h"

namespace replication {

// Each level holds a file descriptor.
inline constexpr size_t maxDepth = 500;

[[noreturn]] void throwErrno(std::string_view action, std::string_view path = {});
// Throws if `result` is negative.
void require(int64_t result, std::string_view action, std::string_view path = {});

// Opens a path below `directory` without following any link. On failure, the result is empty and
// errno is set.
base::Fd openBeneath(int directory, std::string_view path, int flags, mode_t mode = 0);

// These take paths that droverd has chosen.
base::Fd openDirectory(const std::string& path);
base::Fd createDirectory(const std::string& path);

struct stat statusOf(int fd);
int64_t nanosecondsOf(const timespec& time);
// Returns the names in any order. A name that is created again meanwhile can appear twice.
std::vector<std::string> readNames(int directory);
// Returns each name once, in byte order.
std::vector<std::string> listDirectory(int directory);
// Removes a file or a whole directory, if it exists.
void removeEntry(int directory, const std::string& name, size_t depth = 0);

// Both return less than the buffer's size only at the end of the file.
size_t readFully(int fd, std::span<char> buffer);
size_t readFullyAt(int fd, std::span<char> buffer, uint64_t offset);
void writeFully(int fd, std::string_view bytes);
void writeFullyAt(int fd, std::string_view bytes, uint64_t offset);

// Throws if writing `bytes` more would leave less than `percent` of the file system free.
void requireFreeSpace(int fd, uint64_t percent, uint64_t bytes = 0);

}  // namespace replication
