#include "workloads/orchestrator/images/image_transfer.h"

#include <algorithm>

#include "base/api_error.h"
#include "base/fault.h"
#include "base/json.h"
#include "base/scope_guard.h"
#include "base/transfer.h"
#include "base/url.h"
#include "cluster/catalog/image_record.h"
#include "docker/image_content.h"
#include "docker/image_reference.h"
#include "workloads/orchestrator/images/image_source.h"
#include "workloads/orchestrator/images/image_streams.h"

namespace orchestrator {
namespace {

constexpr base::milliseconds transferTimeout(3600 * 1000);
constexpr base::milliseconds fetchedIsListedWithin(60'000);
constexpr size_t maxFetched = 1'000;
constexpr int mostFollowedMoves = 3;

// Returns the ID of the image that has this tag in the node's records, or an empty string.
std::string taggedImageOn(const cluster::Records& records, const cluster::NodeId& node,
                          const std::string& tag) {
  const std::string_view prefix = catalog::imageKind.prefix;
  catalog::Records candidates;
  records.eachOf(node, prefix, [&](const std::string& key, const cluster::Record& record) {
    if (record.value.contains(tag)) candidates[key.substr(prefix.size())] = record.value;
  });
  return catalog::tagsIn(candidates)[tag];
}

}  // namespace

ImageTransfer::ImageTransfer(base::Loop& loop, docker::Engine& engine, const cluster::Nodes& nodes,
                             const cluster::Causality& causality, catalog::Locator& locator,
                             const catalog::InspectedImages& ours, cluster::Records& records,
                             base::Log& log, std::function<base::Task<>()> publishImages,
                             std::function<base::Task<>(cluster::Node)> catchUpWith)
    : loop_(loop),
      engine_(engine),
      nodes_(nodes),
      causality_(causality),
      locator_(locator),
      layers_(engine, ours),
      records_(records),
      log_(log),
      publishImages_(std::move(publishImages)),
      catchUpWith_(std::move(catchUpWith)),
      tasks_(base::tellFaults(log, "image transfers")) {}

bool ImageTransfer::takeFetched(const std::string& name, const std::string& image) {
  auto fetched = fetched_.find(name);
  if (fetched == fetched_.end() || loop_.now() >= fetched->second.until) return false;
  // A load that lacked layers is repeated with the whole image, and must not outdate good copies.
  const cluster::Record* record =
      records_.find(nodes_.self(), std::string(catalog::imageKind.prefix) + image);
  const std::optional<catalog::ImageFacts> facts =
      record ? catalog::imageFacts(record->value) : std::nullopt;
  const auto isOfName = [&name](const auto& each) {
    return docker::listedImageName(each.first) == name;
  };
  if (facts && facts->platform == docker::incompleteImagePlatform &&
      std::ranges::any_of(running_, isOfName))
    return true;
  if (!locator_.isSameImage(fetched->second.id, image)) return false;
  fetched_.erase(fetched);
  return true;
}

base::Task<> ImageTransfer::fetch(std::string request) {
  rapidjson::Document json = base::parseJson(request);
  std::string image(base::text(json, "image"));
  std::string fromId(base::text(json, "from"));
  std::optional<cluster::Node> from;
  for (cluster::Node& each : nodes_.nodes()) {
    if (each.id.text() == fromId && each.http) from = std::move(each);
  }
  if (image.empty() || !from)
    throw base::ApiError(400, "an image and a source node other than this one are required");
  std::shared_ptr<Transfer> transfer = running_[image];
  if (!transfer) {
    transfer = running_[image] = std::make_shared<Transfer>();
    tasks_.spawn(run(image, std::move(*from), transfer));
  }
  while (!transfer->done) co_await transfer->ended.wait();
  if (!transfer->fault.empty()) throw base::ApiError(500, transfer->fault);
}

// Beside those who wait for it, of whom each may go away.
base::Task<> ImageTransfer::run(std::string image, cluster::Node from,
                                std::shared_ptr<Transfer> transfer) {
  co_await loop_.nextTurn();
  base::Scope reporting(base::tellFaults(log_, "image transfers"));
  reporting.spawn(publishProgress(image, from.name, *transfer));
  try {
    co_await receive(image, from, *transfer);
    for (int moves = 0; moves < mostFollowedMoves; moves++) {
      const bool hasMoved = co_await followMovedTag(image, *transfer);
      if (!hasMoved) break;
    }
    log_.info("image fetched", {{"image", image},
                                {"from", from.name},
                                {"bytes", std::to_string(transfer->progress.bytes)}});
  } catch (const std::exception& failed) {
    transfer->fault = "image " + image + " from node " + from.name + ": " + failed.what();
    log_.warn("failed to fetch image", {{"image", image}, {"reason", transfer->fault}});
  }
  // A failed load may have left an image too.
  const bool hasFailed = !transfer->fault.empty();
  if (hasFailed) co_await publishImages_();
  if (const auto own = fetched_.find(docker::listedImageName(image)); own != fetched_.end())
    own->second.until = loop_.now() + (hasFailed ? base::milliseconds(0) : fetchedIsListedWithin);
  reporting.cancelAll();
  records_.erase(transferRecordOf(image));
  transfer->done = true;
  running_.erase(image);
  transfer->ended.fire();
}

base::Task<> ImageTransfer::receive(std::string image, cluster::Node from, Transfer& transfer) {
  // Without the record of an image that was just built, our copy would count as a newer image.
  co_await catchUpWith_(from);
  // The tag may have moved since the source was chosen. The source then sends the former image,
  // which must not take the tag back.
  const std::string name = docker::listedImageName(image);
  std::string expected = taggedImageOn(records_, from.id, name);
  if (expected.empty()) expected = locator_.meaning(image);
  if (!expected.empty()) {
    if (fetched_.size() >= maxFetched) fetched_.clear();
    fetched_[name] = {std::move(expected)};
  }
  co_await load(image, std::move(from), transfer);
  // The copy may have another ID here, which only its record reveals.
  co_await publishImages_();
  listener_(image, false);
}

base::Task<bool> ImageTransfer::followMovedTag(std::string image, Transfer& transfer) {
  const bool isOutdated = co_await locator_.isStaleHere(image);
  const std::optional<docker::ImageReference> name =
      docker::parseImageReference(docker::listedImageName(image));
  if (!isOutdated || !name) co_return false;
  // The load has taken the tag from an image that this node has built or pulled meanwhile.
  if (const std::string own = locator_.imageIdOn(nodes_.self(), locator_.meaning(image));
      !own.empty()) {
    base::HttpCall tag = catalog::changeCall(
        "POST", "/images/" + own + "/tag?repo=" + base::encodeQueryValue(name->repository()) +
                    "&tag=" + base::encodeQueryValue(name->tag));
    const base::HttpReply tagged = co_await engine_.call(std::move(tag));
    if (tagged.status == 201) {
      co_await publishImages_();
      co_return true;
    }
  }
  const catalog::Locator::Holders holders =
      co_await locator_.holders(catalog::Kind::image, base::encodeQueryValue(image));
  const std::optional<cluster::Node> source =
      chooseImageSource(holders, nodes_.nodeViews(), nodes_.self(), "");
  if (source) co_await receive(std::move(image), *source, transfer);
  co_return source.has_value();
}

base::Task<> ImageTransfer::publishProgress(std::string image, std::string source,
                                            const Transfer& transfer) {
  for (;;) {
    co_await base::sleepFor(loop_, std::chrono::seconds(1));
    TransferProgress progress = transfer.progress;
    if (transfer.source) progress.bytes = transfer.source->bytesRead();
    records_.put(transferRecordOf(image), encodeTransfer(source, progress));
  }
}

base::Task<> ImageTransfer::load(std::string image, cluster::Node from, Transfer& transfer) {
  try {
    const bool isLoaded = co_await layers_.fetch(*from.http, image, transfer.progress);
    if (isLoaded) co_return;
  } catch (const std::exception& error) {
    // The whole image would fill the engine's disk again. It needs no file of the sender's droverd,
    // whose error has a capital N.
    if (std::string_view(error.what()).find("no space left on device") != std::string::npos) throw;
    log_.info("fetching the whole image instead of its missing layers",
              {{"image", image}, {"from", from.name}, {"reason", error.what()}});
  }
  transfer.progress = {};
  co_await pipe(std::move(image), std::move(from), transfer);
}

base::Task<> ImageTransfer::pipe(std::string image, cluster::Node from, Transfer& transfer) {
  const HttpConnectionPtr source = co_await beginImageSave(*from.http, std::move(image));
  if (source->reader.framing() != base::Framing::chunked)
    throw base::StreamError("the image response is not chunked");
  transfer.source = source->stream.get();
  const base::ScopeGuard detach([&transfer] {
    transfer.progress.bytes = std::exchange(transfer.source, nullptr)->bytesRead();
  });
  const HttpConnectionPtr sink = co_await beginImageLoad(engine_);
  const std::string first = source->rest.substr(0, source->reader.feedBody(source->rest));
  source->rest.erase(0, first.size());
  try {
    co_await sink->stream->write(first);
    base::Transfer copy(*source->stream, *sink->stream);
    co_await copy.body(source->reader, source->rest);
  } catch (const std::exception&) {
    // The engine's response has the cause, such as a full disk.
    if (!hasLoadEnded(*sink)) throw;
  }
  co_await finishImageLoad(*sink);
}

// A node that does not learn of the pull treats the image as a user's.
base::Task<> ImageTransfer::reportPull(std::string image, cluster::Node node) {
  if (node.self) co_return pulled(image);
  std::string request = base::JsonWriter().object().member("image", image).endObject().text();
  co_await catalog::postToPeer(causality_, std::move(node), pulledRoute, std::move(request),
                               catalog::lookupTimeout);
}

base::Task<> ImageTransfer::send(std::string image, cluster::Node from, cluster::Node to) {
  base::JsonWriter json;
  json.object().member("image", image).member("from", from.id.text()).endObject();
  std::string request = json.text();
  if (to.self) {
    co_await fetch(std::move(request));
    co_return;
  }
  catalog::NodeReply reply = co_await catalog::postToPeer(
      causality_, std::move(to), "/drover/v1/images/fetch", std::move(request), transferTimeout);
  reply.throwFault();
  if (!reply.done) throw base::ApiError(reply.status, reply.why());
}

}  // namespace orchestrator
