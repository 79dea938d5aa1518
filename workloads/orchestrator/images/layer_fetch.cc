#include "workloads/orchestrator/images/layer_fetch.h"

#include <algorithm>

#include "base/http_heads.h"
#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/node_client.h"
#include "docker/heads.h"
#include "docker/image_content.h"
#include "workloads/orchestrator/images/image_streams.h"
#include "workloads/orchestrator/images/layer_exports.h"

namespace orchestrator {
namespace {

constexpr std::chrono::hours exportTimeout(1);

struct SharedBase {
  std::string id;                    // of one of our images
  std::vector<std::string> diffIds;  // all of its layers
  size_t shared = 0;
};

// Of the images that share the most layers, the one with the fewest others is the quickest to read.
SharedBase closestImage(const catalog::InspectedImages& ours,
                        const std::vector<std::string>& diffIds) {
  SharedBase best;
  for (const auto& [id, image] : ours) {
    const auto shared =
        static_cast<size_t>(std::ranges::mismatch(diffIds, image.layers).in1 - diffIds.begin());
    if (shared > best.shared ||
        (shared == best.shared && image.layers.size() < best.diffIds.size()))
      best = {id, image.layers, shared};
  }
  return best;
}

base::Task<std::string> successfulBody(base::HttpClient& server, base::HttpCall call) {
  base::HttpReply reply = co_await server.call(std::move(call));
  if (reply.status != 200) throw base::StreamError(docker::errorMessage(reply.body));
  co_return std::move(reply.body);
}

base::Task<std::string> inspectImageOn(base::HttpClient& server, const std::string& image) {
  return successfulBody(server, base::httpGet("/images/" + base::encodeQueryValue(image) + "/json",
                                              catalog::askTimeout, catalog::maxAnswer));
}

base::Task<> requireLayers(base::HttpClient& engine, const SharedBase& base) {
  const std::string inspection = co_await inspectImageOn(engine, base.id);
  if (docker::imageLayers(inspection) != base.diffIds)
    throw base::StreamError("image " + base.id + " has lost its layers");
}

base::Task<bool> hasContainerdStore(base::HttpClient& engine) {
  const std::string info = co_await successfulBody(
      engine, base::httpGet("/info", catalog::askTimeout, catalog::maxAnswer));
  const rapidjson::Document json = base::parseJson(info);
  co_return std::ranges::any_of(base::elements(json, "DriverStatus"), [](const auto& pair) {
    return pair.IsArray() && pair.Size() == 2 && pair[1].IsString() &&
           base::asText(pair[1]).starts_with("io.containerd.snapshotter.");
  });
}

base::Task<> writeToLoad(base::HttpConnection& sink, std::string bytes) {
  try {
    co_await sink.stream->write(bytes);
    co_return;
  } catch (const std::exception&) {
    // The engine's response has the cause, such as a full disk.
    if (!hasLoadEnded(sink)) throw;
  }
  co_await finishImageLoad(sink);
  throw base::StreamError("the engine has not read the whole archive");
}

// `description` is the result of LayerExports::create().
base::Task<> loadExport(base::HttpClient& engine, base::HttpClient& source,
                        const rapidjson::Value& description, TransferProgress& progress) {
  const std::string path =
      LayerExports::route + ("/" + base::encodeQueryValue(base::text(description, "id")));
  for (const rapidjson::Value& range : base::elements(description, "ranges"))
    progress.total += base::number(range, "length");
  const HttpConnectionPtr sink = co_await beginImageLoad(engine);
  for (const rapidjson::Value& range : base::elements(description, "ranges")) {
    const uint64_t start = base::number(range, "offset"),
                   end = start + base::number(range, "length");
    for (uint64_t at = start; at < end; at += LayerExports::maxRead) {
      const std::string target = path + "?offset=" + std::to_string(at) + "&length=" +
                                 std::to_string(std::min(end - at, LayerExports::maxRead));
      const std::string bytes = co_await successfulBody(
          source, base::httpGet(target, catalog::changeTimeout, LayerExports::maxRead));
      co_await writeToLoad(*sink, base::httpChunk(bytes));
      progress.bytes += bytes.size();
    }
  }
  co_await writeToLoad(*sink, "0\r\n\r\n");
  co_await finishImageLoad(*sink);
}

}  // namespace

// The engine's API names an image's blobs nowhere but in its archive, which takes seconds to read.
base::Task<std::vector<LayerBlob>> LayerFetch::blobsOf(std::string id,
                                                       std::vector<std::string> diffIds) {
  std::erase_if(blobs_, [this](const auto& each) { return !ours_.contains(each.first); });
  if (blobs_.contains(id) && blobs_.at(id).size() == diffIds.size()) co_return blobs_.at(id);
  ArchiveScanner scanner([](const std::string&) { return false; });
  const HttpConnectionPtr save = co_await beginImageSave(engine_, id);
  for (std::string kept; !save->reader.bodyDone();) {
    const std::string bytes = co_await nextBodyBytes(*save);
    scanner.feed(bytes, kept);
  }
  const ArchivedImage image = findArchivedImage(scanner.finish(), diffIds);
  std::vector<LayerBlob> blobs(image.layers.size());
  std::ranges::transform(image.layers, blobs.begin(), &ArchivedImage::Layer::blob);
  co_return blobs_[id] = std::move(blobs);
}

base::Task<bool> LayerFetch::fetch(base::HttpClient& source, std::string image,
                                   TransferProgress& progress) {
  if (std::ranges::all_of(ours_, [](const auto& each) { return each.second.layers.empty(); }))
    co_return false;
  const std::string inspection = co_await inspectImageOn(source, image);
  LayerRequest request{image,
                       std::string(base::text(base::parseJson(inspection), "Id")),
                       docker::imageLayers(inspection),
                       0,
                       {}};
  const SharedBase base = closestImage(ours_, request.diffIds);
  if (base.shared == 0) co_return false;
  request.shared = base.shared;
  const bool needsBlobs = co_await hasContainerdStore(engine_);
  if (needsBlobs) {
    request.blobs = co_await blobsOf(base.id, base.diffIds);
    request.blobs.resize(base.shared);
  }

  base::HttpCall create =
      catalog::changeCall("POST", LayerExports::route, encodeLayerRequest(request), exportTimeout);
  const std::string created = co_await successfulBody(source, std::move(create));
  const rapidjson::Document description = base::parseJson(created);
  // The containerd store accepts an image whose blobs were removed with their last image, and the
  // new image may have that one's ID.
  if (needsBlobs) co_await requireLayers(engine_, base);
  co_await loadExport(engine_, source, description, progress);
  if (!needsBlobs) co_return true;
  co_await requireLayers(engine_, base);
  // It lists no digest that a loaded archive names, so such an image cannot be found by its name.
  if (image.contains('@')) co_return true;
  const std::string loaded = co_await inspectImageOn(engine_, image);
  if (docker::isIncompleteImage(loaded)) throw base::StreamError("the loaded image lacks layers");
  if (docker::imageLayers(loaded) == request.diffIds)
    blobs_[std::string(base::text(base::parseJson(loaded), "Id"))] = readLayerBlobs(description);
  co_return true;
}

}  // namespace orchestrator
