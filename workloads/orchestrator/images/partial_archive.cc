#include "workloads/orchestrator/images/partial_archive.h"

#include <algorithm>
#include <stdexcept>

#include "base/digest.h"
#include "base/json.h"
#include "base/tar.h"
#include "docker/image_reference.h"

namespace orchestrator {
namespace {

constexpr size_t maxImageLayers = 500;  // engines mount at most 128
constexpr const char* ociManifestType = "application/vnd.oci.image.manifest.v1+json";

// Leaves the object open.
base::JsonWriter& beginDescriptor(base::JsonWriter& json, const LayerBlob& blob) {
  json.object().member("mediaType", blob.mediaType).member("digest", blob.digest);
  return json.member("size", blob.size);
}

LayerBlob appendBlob(std::string& archive, std::string mediaType, std::string_view content) {
  LayerBlob blob{std::move(mediaType), "sha256:" + base::sha256(content), content.size()};
  base::appendTarEntry(archive, blobPath(blob.digest), content);
  return blob;
}

std::string ociIndex(const LayerBlob& manifest, const std::vector<std::string>& tags) {
  base::JsonWriter json;
  json.object().member("schemaVersion", 2).list("manifests");
  if (tags.empty()) beginDescriptor(json, manifest).endObject();
  for (const std::string& tag : tags) {
    const std::optional<docker::ImageReference> name = docker::parseImageReference(tag);
    if (!name) throw std::runtime_error("the archive has an invalid tag");
    beginDescriptor(json, manifest).object("annotations");
    json.member("io.containerd.image.name", name->canonical()).endObject().endObject();
  }
  return json.endList().endObject().text();
}

// Returns the files of an OCI layout, apart from the layers.
std::string layoutWithBlobs(const ArchivedImage& image, const std::vector<LayerBlob>& blobs) {
  std::string files;
  base::JsonWriter json;
  json.object().member("schemaVersion", 2).member("mediaType", ociManifestType).key("config");
  beginDescriptor(json,
                  appendBlob(files, "application/vnd.oci.image.config.v1+json", image.config));
  json.endObject().list("layers");
  for (const LayerBlob& each : blobs) beginDescriptor(json, each).endObject();
  const LayerBlob manifest = appendBlob(files, ociManifestType, json.endList().endObject().text());
  base::appendTarEntry(files, "index.json", ociIndex(manifest, image.tags));
  base::appendTarEntry(files, "oci-layout", R"({"imageLayoutVersion":"1.0.0"})");
  return files;
}

bool needsNewManifest(const ImageArchive& archive, const ArchivedImage& image,
                      const LayerRequest& request) {
  if (request.blobs.empty()) return false;
  auto isSame = [](const LayerBlob& theirs, const ArchivedImage::Layer& ours) {
    return theirs.digest == ours.blob.digest;
  };
  return !std::ranges::contains(archive, "index.json", &ArchiveEntry::name) ||
         !std::equal(request.blobs.begin(), request.blobs.end(), image.layers.begin(), isSame);
}

}  // namespace

void writeLayerBlobs(base::JsonWriter& json, const std::vector<LayerBlob>& blobs) {
  json.list("blobs");
  for (const LayerBlob& each : blobs) beginDescriptor(json, each).endObject();
  json.endList();
}

std::vector<LayerBlob> readLayerBlobs(const rapidjson::Value& object) {
  std::vector<LayerBlob> blobs;
  for (const rapidjson::Value& each : base::elements(object, "blobs")) {
    blobs.push_back({std::string(base::text(each, "mediaType")),
                     std::string(base::text(each, "digest")), base::number(each, "size")});
  }
  return blobs;
}

std::string encodeLayerRequest(const LayerRequest& request) {
  base::JsonWriter json;
  json.object().member("image", request.image).member("id", request.id);
  json.members("diffIds", request.diffIds).member("shared", request.shared);
  writeLayerBlobs(json, request.blobs);
  return json.endObject().text();
}

std::optional<LayerRequest> decodeLayerRequest(std::string_view json) {
  const rapidjson::Document fields = base::parseJson(json);
  LayerRequest request{std::string(base::text(fields, "image")),
                       std::string(base::text(fields, "id")), base::texts(fields, "diffIds"),
                       base::number(fields, "shared"), readLayerBlobs(fields)};
  const bool isValid = !request.image.empty() && request.diffIds.size() <= maxImageLayers &&
                       request.shared <= request.diffIds.size() &&
                       (request.blobs.empty() || request.blobs.size() == request.shared);
  return isValid ? std::optional(std::move(request)) : std::nullopt;
}

// A layer that occurs again on other parents is a new one for the classic store.
std::set<std::string> omittedLayers(const LayerRequest& request) {
  std::set<std::string> omitted;
  for (size_t i = 0; i < request.diffIds.size(); i++) {
    if (i < request.shared) {
      omitted.insert(request.diffIds[i]);
    } else {
      omitted.erase(request.diffIds[i]);
    }
  }
  return omitted;
}

PartialArchive planPartialArchive(const ImageArchive& archive, const ArchivedImage& image,
                                  const LayerRequest& request) {
  const std::set<std::string> omitted = omittedLayers(request);
  std::set<std::string> omittedPaths, neededPaths;
  for (size_t i = 0; i < image.layers.size(); i++)
    (omitted.contains(request.diffIds[i]) ? omittedPaths : neededPaths)
        .insert(image.layers[i].path);

  const bool isRewritten = needsNewManifest(archive, image, request);
  if (isRewritten && request.image.contains('@'))
    throw std::runtime_error("a new manifest would not have the digest in the image's name");
  PartialArchive partial;
  for (const ArchiveEntry& entry : archive) {
    const bool isNeeded = neededPaths.contains(entry.name);
    if (isNeeded && entry.kept.length == 0) throw std::runtime_error("a needed layer was not kept");
    if (isRewritten ? !isNeeded : entry.kept.length == 0 || omittedPaths.contains(entry.name))
      continue;
    std::vector<ByteRange>& ranges = partial.ranges;
    if (!ranges.empty() && ranges.back().offset + ranges.back().length == entry.kept.offset) {
      ranges.back().length += entry.kept.length;
    } else {
      ranges.push_back(entry.kept);
    }
  }
  for (size_t i = 0; i < image.layers.size(); i++)
    partial.blobs.push_back(i < request.blobs.size() ? request.blobs[i] : image.layers[i].blob);
  if (isRewritten) partial.end = layoutWithBlobs(image, partial.blobs);
  base::appendTarEnd(partial.end);
  return partial;
}

}  // namespace orchestrator
