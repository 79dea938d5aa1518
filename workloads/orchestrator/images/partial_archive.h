#pragma once

// An image's archive without the layers that the receiving engine has. Pure.
//
// The classic store does not open a layer's file if it has that layer on the same parents. The
// containerd store needs every blob that the manifest names, so the manifest must name the blobs
// that the receiver has, which may be compressed differently from the sender's.

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "workloads/orchestrator/images/image_archive.h"

namespace orchestrator {

struct LayerRequest {
  std::string image;  // its name or ID
  std::string id;     // on the sender
  std::vector<std::string> diffIds;
  size_t shared = 0;             // the receiver has this many of the first layers
  std::vector<LayerBlob> blobs;  // those layers, if the receiver has the containerd store
  bool operator==(const LayerRequest&) const = default;
};

std::string encodeLayerRequest(const LayerRequest& request);
std::optional<LayerRequest> decodeLayerRequest(std::string_view json);

// Write and read the member "blobs" of an object.
void writeLayerBlobs(base::JsonWriter& json, const std::vector<LayerBlob>& blobs);
std::vector<LayerBlob> readLayerBlobs(const rapidjson::Value& object);

// Returns the diff IDs of the layers that need not be sent.
std::set<std::string> omittedLayers(const LayerRequest& request);

struct PartialArchive {
  std::vector<ByteRange> ranges;  // of the bytes that the scanner has kept
  std::string end;                // follows them
  std::vector<LayerBlob> blobs;   // the layers as a containerd store has them after the load
};

// `image` is the one of `request` in `archive`. Throws std::runtime_error if only the whole archive
// gives the right result.
PartialArchive planPartialArchive(const ImageArchive& archive, const ArchivedImage& image,
                                  const LayerRequest& request);

}  // namespace orchestrator
