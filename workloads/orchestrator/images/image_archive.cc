#include "workloads/orchestrator/images/image_archive.h"

#include <algorithm>
#include <stdexcept>

#include "base/json.h"
#include "base/tar.h"

namespace orchestrator {
namespace {

constexpr size_t maxArchiveEntries = 10'000;
constexpr uint64_t maxDocument = uint64_t{1} << 20, maxDocuments = uint64_t{16} << 20;  // bytes
constexpr size_t signatureBytes = 4;
constexpr std::string_view blobDirectory = "blobs/sha256/", digestPrefix = "sha256:";

const ArchiveEntry& entryNamed(const ImageArchive& archive, std::string_view name) {
  const auto found = std::ranges::find(archive, name, &ArchiveEntry::name);
  if (found == archive.end()) throw std::runtime_error("the archive lacks " + std::string(name));
  return *found;
}

LayerBlob blobOf(const ArchiveEntry& entry, const std::string& diffId) {
  LayerBlob blob{"application/vnd.oci.image.layer.v1.tar", diffId, entry.size};
  if (entry.start.starts_with("\x1f\x8b\x08")) blob.mediaType += "+gzip";
  if (entry.start.starts_with("\x28\xb5\x2f\xfd")) blob.mediaType += "+zstd";
  if (entry.name.starts_with(blobDirectory))
    blob.digest = std::string(digestPrefix) + entry.name.substr(blobDirectory.size());
  return blob;
}

}  // namespace

void ArchiveScanner::feed(std::string_view bytes, std::string& kept) {
  while (!bytes.empty() && !hasEnded_) {
    const uint64_t wanted = remaining_ > 0 ? remaining_ : base::tarBlock - header_.size();
    const std::string_view part = bytes.substr(0, wanted);
    bytes.remove_prefix(part.size());
    if (remaining_ > 0) {
      readContent(part, kept);
    } else if (header_.append(part).size() == base::tarBlock) {
      beginEntry(kept);
      header_.clear();
    }
  }
}

void ArchiveScanner::beginEntry(std::string& kept) {
  hasEnded_ = header_.find_first_not_of('\0') == std::string::npos;
  if (hasEnded_) return;
  using base::TarHeader;
  const std::optional<TarHeader> header = base::parseTarHeader(header_);
  // An engine writes an extended header only for a layer of 8 GiB or more.
  if (!header || (header->type != TarHeader::file && header->type != TarHeader::symbolicLink &&
                  header->type != TarHeader::directory))
    throw std::runtime_error("the archive has an unsupported header");
  if (entries_.size() == maxArchiveEntries)
    throw std::runtime_error("the archive has too many files");
  remaining_ = base::paddedTarSize(header->size);
  entries_.push_back({header->name, header->size});
  if (!keeps_(header->name)) return;
  entries_.back().kept = {keptBytes_, base::tarBlock + remaining_};
  keptBytes_ += base::tarBlock + remaining_;
  kept += header_;
}

void ArchiveScanner::readContent(std::string_view bytes, std::string& kept) {
  ArchiveEntry& entry = entries_.back();
  remaining_ -= bytes.size();
  if (entry.kept.length > 0) kept += bytes;
  const char first = entry.start.empty() ? bytes.front() : entry.start.front();
  const bool isDocument = (first == '{' || first == '[') && entry.size <= maxDocument;
  const uint64_t wanted = isDocument ? entry.size : std::min<uint64_t>(entry.size, signatureBytes);
  bytes = bytes.substr(0, wanted - entry.start.size());
  documentBytes_ += bytes.size();
  if (documentBytes_ > maxDocuments) throw std::runtime_error("the archive has too much JSON");
  entry.start += bytes;
}

ImageArchive ArchiveScanner::finish() {
  if (!hasEnded_) throw std::runtime_error("the archive is incomplete");
  return std::move(entries_);
}

ArchivedImage findArchivedImage(const ImageArchive& archive,
                                const std::vector<std::string>& diffIds) {
  const rapidjson::Document manifest = base::parseJson(entryNamed(archive, "manifest.json").start);
  for (const rapidjson::Value& each : base::elements(manifest)) {
    ArchivedImage image{
        entryNamed(archive, base::text(each, "Config")).start, base::texts(each, "RepoTags"), {}};
    const rapidjson::Document config = base::parseJson(image.config);
    const std::vector<std::string> paths = base::texts(each, "Layers");
    if (base::texts(base::child(config, "rootfs"), "diff_ids") != diffIds ||
        paths.size() != diffIds.size())
      continue;
    for (const std::string& diffId : diffIds) {
      // In the older format, a repeated layer is a link to its first occurrence.
      const bool isLayout = paths[image.layers.size()].starts_with(blobDirectory);
      const auto first = static_cast<size_t>(std::ranges::find(diffIds, diffId) - diffIds.begin());
      const std::string& path = paths[isLayout ? image.layers.size() : first];
      image.layers.push_back({path, blobOf(entryNamed(archive, path), diffId)});
    }
    return image;
  }
  throw std::runtime_error("the archive has another image than the one that was inspected");
}

std::string blobPath(std::string_view digest) {
  if (digest.starts_with(digestPrefix)) digest.remove_prefix(digestPrefix.size());
  return std::string(blobDirectory).append(digest);
}

}  // namespace orchestrator
