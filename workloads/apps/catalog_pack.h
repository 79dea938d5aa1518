#pragma once

// The templates of one commit of a catalog, parsed once and kept in one file, of which only the
// summaries stay in memory. A pack never changes, so any thread may read it. The functions that
// create a pack or read from it block.
//
// The first line of the file is the index, a JSON object with the summaries. The data follows: for
// each template its icon, the files of each version, and its details, which say where those are.

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/fd.h"
#include "docker/compose_project.h"

namespace apps {

class CatalogPack {
 public:
  struct Extent {
    size_t offset = 0, size = 0;  // within the data
  };
  struct Summary {
    std::string name, title, description, category;
    std::string version, format, digest, error;  // of the latest version
    Extent icon, details;
  };
  struct Version {
    std::string name, format, digest, error, upgradeFrom;
    std::string questions;  // a JSON list, as in the API
    Extent files;
  };
  struct Details {
    std::string readme;
    std::vector<Version> versions;  // the latest first
  };
  // Shared with requests and worker threads, which may outlive the cache's entry.
  using Shared = std::shared_ptr<const CatalogPack>;

  // Returns the content of a pack for a catalog's files. Throws base::ApiError.
  static std::string build(const docker::Files& files);
  // Returns null if the file is missing or incomplete. The file may be removed afterwards.
  static Shared open(const std::string& path);
  static Shared inMemory(std::string content);

  // Sorted by name.
  const std::vector<Summary>& templates() const { return templates_; }
  const Summary* find(std::string_view name) const;

  // Returns a data: URL, or nothing if the template has no icon.
  std::string icon(const Summary& summary) const { return read(summary.icon); }
  Details details(const Summary& summary) const;
  docker::Files files(const Version& version) const;

 private:
  bool readIndex(std::string_view start, size_t totalSize);
  std::string read(Extent extent) const;

  base::Fd file_;
  std::string content_;  // if there is no file
  size_t dataOffset_ = 0, dataSize_ = 0;
  std::vector<Summary> templates_;
};

}  // namespace apps
