#pragma once

// The files of a volume, by relative paths. No function follows a symbolic link, so the volume's
// content cannot lead outside of it. All of them block, and throw std::system_error.

#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "docker/file_tree.h"

namespace apps {

class VolumeDirectory {
 public:
  explicit VolumeDirectory(const std::string& path);

  // Returns the entry without its chunks, or nothing if the path does not exist or has a file or a
  // link above it. A socket, a pipe or a device is returned as a link without a target.
  std::optional<docker::TreeEntry> find(const std::string& path) const;
  // Returns whether the path has this entry's kind and content. Any two directories are equal.
  bool matches(const std::string& path, const docker::TreeEntry& entry) const;
  // Returns the paths in a directory.
  std::vector<std::string> list(const std::string& path) const;

  // Puts the entry in place of whatever is there. A file appears whole or not at all; its chunks
  // are files in the directory `objects`.
  void write(const std::string& path, const docker::TreeEntry& entry,
             const std::string& objects) const;
  void remove(const std::string& path) const;
  void setMode(const std::string& path, uint32_t mode) const;
  void setOwner(const std::string& path, uint32_t owner, uint32_t group) const;

  // The name of the tree that was merged last, in an extended attribute of the root. It is empty
  // for a new volume, and always on a file system without such attributes.
  std::string mergedTree() const;
  void setMergedTree(const std::string& name) const;

  // A file has a mark if its content is from the application, although it was deployed. The mark is
  // an extended attribute, of which the end is dropped beyond 512 bytes. write() removes it.
  std::string markOf(const std::string& path) const;
  void setMark(const std::string& path, std::string_view mark) const;

 private:
  // Returns no descriptor if the path is not a directory.
  base::Fd openDirectory(const std::string& path) const;
  // Throws unless the entry is of the kind that `flags` expect.
  base::Fd openEntry(const std::string& path, int flags) const;

  base::Fd root_;
};

}  // namespace apps
