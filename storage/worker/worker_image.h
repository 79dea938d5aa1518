#pragma once

// The image of the workers, assembled from this host's programs: drover-volume, which droverd
// embeds, restic, ssh, tar, their libraries, and the CA certificates. The functions block.

#include <map>
#include <optional>
#include <string>

namespace storage {

// Only if the host has GNU tar.
inline constexpr const char* tarPath = "/usr/bin/tar";

struct ImageFiles {
  std::string name;                          // of the image; it changes with any of the files
  std::map<std::string, std::string> paths;  // on the host, by path in the image
};

// Returns the path of a restic that is new enough. `setting` is storage_restic.
std::optional<std::string> findRestic(const std::string& setting);
// `restic` is the setting storage_restic. Throws if there is no restic that is new enough.
ImageFiles findImageFiles(const std::string& restic);
// Returns a tar archive.
std::string imageArchive(const ImageFiles& files);

}  // namespace storage
