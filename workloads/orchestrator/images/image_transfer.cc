#include "workloads/orchestrator/images/image_transfer.h"

#include "base/api_error.h"
#include "base/fault.h"
#include "base/json.h"
#include "base/transfer.h"
#include "base/url.h"
#include "docker/heads.h"
#include "docker/image_reference.h"

namespace orchestrator {
namespace {

constexpr size_t maxAnswer = 1024 * 1024;
constexpr base::milliseconds transferTimeout(3600 * 1000);
constexpr size_t maxFetched = 1'000;

// The rest of an answer that was begun.
base::Task<std::string> restOf(base::HttpConnection& connection) {
  std::string body;
  connection.reader.collectInto(&body);
  for (;;) {
    size_t used = connection.reader.feedBody(connection.rest);
    connection.rest.erase(0, used);
    if (connection.reader.bodyDone()) co_return body;
    if (body.size() > maxAnswer) throw base::StreamError("response too large");
    co_await connection.stream->readable();
    std::span<char> buffer = connection.stream->loop().scratch();
    std::optional<size_t> got = connection.stream->tryRead(buffer);
    if (!got) continue;
    if (*got == 0 && !connection.reader.endOfStream())
      throw base::StreamError("connection closed in the middle of the response");
    connection.rest.assign(buffer.data(), *got);
  }
}

}  // namespace

ImageTransfer::ImageTransfer(base::Loop& loop, docker::Engine& engine, const cluster::Nodes& nodes,
                             const cluster::Causality& causality, const catalog::Locator& locator,
                             base::Log& log, std::function<base::Task<>()> publishImages,
                             std::function<base::Task<>(cluster::Node)> catchUpWith)
    : loop_(loop),
      engine_(engine),
      nodes_(nodes),
      causality_(causality),
      locator_(locator),
      log_(log),
      publishImages_(std::move(publishImages)),
      catchUpWith_(std::move(catchUpWith)),
      tasks_(base::tellFaults(log, "image transfers")) {}

bool ImageTransfer::takeFetched(const std::string& name, const std::string& image) {
  auto fetched = fetched_.find(name);
  if (fetched == fetched_.end() || !locator_.isSameImage(fetched->second, image)) return false;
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
  // Without the record of an image that was just built, our copy would count as a newer image.
  co_await catchUpWith_(from);
  if (std::string meant = locator_.meaning(image); !meant.empty()) {
    if (fetched_.size() >= maxFetched) fetched_.clear();
    fetched_[docker::listedImageName(image)] = std::move(meant);
  }
  try {
    co_await pipe(image, from);
    // The copy may have another ID here, which only its record reveals.
    co_await publishImages_();
    log_.info("image fetched", {{"image", image}, {"from", from.name}});
  } catch (const std::exception& failed) {
    transfer->fault = "image " + image + " from node " + from.name + ": " + failed.what();
    log_.warn("failed to fetch image", {{"image", image}, {"reason", transfer->fault}});
  }
  transfer->done = true;
  running_.erase(image);
  transfer->ended.fire();
}

base::Task<> ImageTransfer::pipe(std::string image, cluster::Node from) {
  std::unique_ptr<base::HttpConnection> source = co_await from.http->connect(true);
  std::string question = "GET /images/get?names=" + base::encodeQueryValue(image) +
                         " HTTP/1.1\r\nHost: docker\r\n\r\n";
  co_await source->stream->write(question);
  co_await source->readHead(false);
  if (source->reader.head().status() != 200) {
    std::string body = co_await restOf(*source);
    throw base::StreamError(docker::errorMessage(body));
  }
  if (source->reader.framing() != base::Framing::chunked)
    throw base::StreamError("the image response is not chunked");

  std::unique_ptr<base::HttpConnection> sink = co_await engine_.connect(true);
  std::string head =
      "POST /images/load?quiet=1 HTTP/1.1\r\nHost: docker\r\nContent-Type: application/x-tar\r\n"
      "Transfer-Encoding: chunked\r\n\r\n";
  size_t used = source->reader.feedBody(source->rest);
  head.append(source->rest, 0, used);
  source->rest.erase(0, used);
  co_await sink->stream->write(head);
  base::Transfer transfer(*source->stream, *sink->stream);
  co_await transfer.body(source->reader, source->rest);
  co_await sink->readHead(false);
  int status = sink->reader.head().status();
  std::string said = co_await restOf(*sink);
  std::string wrong = status == 200 ? docker::progressError(said) : docker::errorMessage(said);
  if (!wrong.empty()) throw base::StreamError(wrong);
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
