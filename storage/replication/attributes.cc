#include "storage/replication/attributes.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <stdexcept>
#include <vector>

#include "storage/replication/files.h"
#include "storage/replication/frame.h"

namespace replication {
namespace {

constexpr size_t maxAttributeBytes = 1024 * 1024;

bool isCopied(std::string_view name) {
  return name.starts_with("user.") || name.starts_with("system.posix_acl_") ||
         name == "security.capability";
}

// `list(buffer, size)` is a call of the listxattr family.
template <class List>
std::vector<std::string> copiedNames(List list) {
  std::vector<std::string> names;
  if (list(nullptr, 0) == 0) return names;
  std::string buffer(XATTR_LIST_MAX, '\0');
  const ssize_t size = list(buffer.data(), buffer.size());
  if (size < 0 && errno != ENOTSUP) throwErrno("list extended attributes");
  for (ssize_t at = 0; at < size;) {
    const std::string_view name(buffer.data() + at);
    if (isCopied(name)) names.emplace_back(name);
    at += static_cast<ssize_t>(name.size()) + 1;
  }
  std::sort(names.begin(), names.end());
  return names;
}

}  // namespace

std::string readAttributes(int fd, const struct stat& status) {
  std::string encoded;
  appendNumber(encoded, status.st_uid);
  appendNumber(encoded, status.st_gid);
  appendNumber(encoded, status.st_mode & ALLPERMS);
  appendNumber(encoded, static_cast<uint64_t>(status.st_mtim.tv_sec));
  appendNumber(encoded, static_cast<uint64_t>(status.st_mtim.tv_nsec));
  if (fd < 0) return encoded;
  auto list = [fd](char* buffer, size_t size) { return ::flistxattr(fd, buffer, size); };
  for (const std::string& name : copiedNames(list)) {
    std::string value(XATTR_SIZE_MAX, '\0');
    const ssize_t size = ::fgetxattr(fd, name.c_str(), value.data(), value.size());
    if (size < 0 && errno == ENODATA) continue;
    require(size, "read the extended attribute", name);
    appendText(encoded, name);
    appendText(encoded, std::string_view(value).substr(0, static_cast<size_t>(size)));
  }
  if (encoded.size() > maxAttributeBytes)
    throw std::runtime_error("a file has more than 1 MiB of extended attributes");
  return encoded;
}

Attributes decodeAttributes(std::string_view encoded) {
  PayloadReader reader(encoded);
  auto below = [&](uint64_t limit) {
    const uint64_t number = reader.number();
    if (number >= limit) throwMalformed("invalid file attributes");
    return static_cast<uint32_t>(number);
  };
  Attributes attributes;
  attributes.owner = below(UINT32_MAX);
  attributes.group = below(UINT32_MAX);
  attributes.permissions = below(ALLPERMS + 1);
  attributes.modified.tv_sec = static_cast<time_t>(reader.number());
  attributes.modified.tv_nsec = below(1'000'000'000);
  while (!reader.atEnd()) {
    const std::string name(reader.text());
    if (!isCopied(name) || name.contains('\0')) throwMalformed("invalid attribute name");
    attributes.extended[name] = reader.text();
  }
  return attributes;
}

// The owner comes first, because changing it clears setuid bits and capabilities.
void writeAttributes(int fd, const Attributes& attributes, std::string_view path) {
  const mode_t type = statusOf(fd).st_mode;
  // This names the open inode itself, also if it is a symbolic link.
  const std::string inode = "/proc/self/fd/" + std::to_string(fd);
  require(::fchownat(fd, "", attributes.owner, attributes.group, AT_EMPTY_PATH), "set the owner of",
          path);
  if (!S_ISLNK(type)) {
    auto list = [&](char* buffer, size_t size) { return ::listxattr(inode.c_str(), buffer, size); };
    for (const std::string& name : copiedNames(list)) {
      if (!attributes.extended.contains(name))
        require(::removexattr(inode.c_str(), name.c_str()), "remove an attribute of", path);
    }
    for (const auto& [name, value] : attributes.extended)
      require(::setxattr(inode.c_str(), name.c_str(), value.data(), value.size(), 0),
              "set the attribute " + name + " of", path);
    require(::chmod(inode.c_str(), attributes.permissions), "set the permissions of", path);
  }
  const std::array<timespec, 2> times{timespec{0, UTIME_OMIT}, attributes.modified};
  require(::utimensat(AT_FDCWD, inode.c_str(), times.data(), 0), "set the time of", path);
}

}  // namespace replication
