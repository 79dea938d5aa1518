#pragma once

// A file's owner, permissions, modification time and extended attributes. Of the extended
// attributes, user.*, POSIX ACLs and file capabilities are copied. The others belong to the host,
// or need privileges that a worker does not have.

#include <sys/stat.h>

#include <map>
#include <string>
#include <string_view>

namespace replication {

struct Attributes {
  uid_t owner = 0;
  gid_t group = 0;
  mode_t permissions = 0;
  timespec modified{};
  std::map<std::string, std::string> extended;
};

// Returns the encoded attributes. `fd` is -1 for a symbolic link or a special file.
std::string readAttributes(int fd, const struct stat& status);
// Throws for an invalid encoding.
Attributes decodeAttributes(std::string_view encoded);
// `fd` was opened with O_PATH. `path` is for error messages.
void writeAttributes(int fd, const Attributes& attributes, std::string_view path);

}  // namespace replication
