#pragma once

// Reads the archive of `docker save` while it streams by. Engines before 25 write a directory for
// each layer, and later ones write an OCI layout. Both have a manifest.json, which comes after the
// layers. Pure. Functions throw std::runtime_error for an archive that they cannot read.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace orchestrator {

struct ByteRange {
  uint64_t offset = 0, length = 0;
  bool operator==(const ByteRange&) const = default;
};

struct ArchiveEntry {
  std::string name;
  uint64_t size = 0;
  // The whole content of a small JSON file, and otherwise its first bytes.
  std::string start = {};
  // Where the entry is among the kept bytes, with its header. The length is 0 if it was not kept.
  ByteRange kept = {};
};
using ImageArchive = std::vector<ArchiveEntry>;

class ArchiveScanner {
 public:
  // `keeps` selects entries by name.
  explicit ArchiveScanner(std::function<bool(const std::string&)> keeps)
      : keeps_(std::move(keeps)) {}

  // Appends the bytes of the selected entries to `kept`.
  void feed(std::string_view bytes, std::string& kept);
  ImageArchive finish();

 private:
  void beginEntry(std::string& kept);
  void readContent(std::string_view bytes, std::string& kept);

  std::function<bool(const std::string&)> keeps_;
  ImageArchive entries_;
  std::string header_;
  uint64_t remaining_ = 0;  // of the last entry's content and padding
  uint64_t keptBytes_ = 0, documentBytes_ = 0;
  bool hasEnded_ = false;
};

// A layer as the containerd store holds it. The digest depends on the compression.
struct LayerBlob {
  std::string mediaType, digest;
  uint64_t size = 0;
  bool operator==(const LayerBlob&) const = default;
};

struct ArchivedImage {
  struct Layer {
    std::string path;
    LayerBlob blob;
  };
  std::string config;  // JSON
  std::vector<std::string> tags;
  std::vector<Layer> layers;
};

// Returns the image whose layers have these digests when they are not compressed ("diff IDs").
ArchivedImage findArchivedImage(const ImageArchive& archive,
                                const std::vector<std::string>& diffIds);

// Returns the name of a blob in an OCI layout.
std::string blobPath(std::string_view digest);

}  // namespace orchestrator
