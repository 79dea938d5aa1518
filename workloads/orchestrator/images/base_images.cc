#include "workloads/orchestrator/images/base_images.h"

#include "base/http2_frame.h"
#include "base/url.h"
#include "docker/image_reference.h"
#include "docker/resolved_images.h"
#include "workloads/orchestrator/images/image_source.h"

namespace orchestrator {
namespace {

// A gRPC client adds the text of a GOAWAY frame to the errors of its unfinished calls. It would
// repeat the calls above the frame's last stream.
std::string goAwayFrame(const std::string& reason) {
  constexpr uint8_t goAway = 7;
  constexpr uint32_t highestStream = 0x7fffffff, noError = 0;
  return base::http2Frame(goAway, 0,
                          base::bigEndian32(highestStream) + base::bigEndian32(noError) + reason);
}

base::Task<> readBuildRequest(docker::ResolvedImageScanner& scanner, std::string_view bytes) {
  scanner.readRequest(bytes);
  co_return;
}

}  // namespace

base::Task<> BaseImages::fetch(std::string image) {
  const catalog::Locator::Holders holders =
      co_await c_.locator.holders(catalog::Kind::image, base::encodeQueryValue(image));
  const std::optional<cluster::Node> self = c_.locator.node(c_.nodes.self());
  if (!self || holders.platforms.contains(self->id)) co_return;
  const std::optional<cluster::Node> source =
      chooseImageSource(holders, c_.nodes.nodeViews(), self->id, "");
  if (source) co_await transfer_.send(std::move(image), *source, *self);
}

base::Task<std::string> BaseImages::provide(std::string image) {
  std::string failure;
  try {
    co_await fetch(image);
  } catch (const std::exception& error) {
    failure = error.what();
    c_.log.warn("failed to fetch an image for a build", {{"image", image}, {"reason", failure}});
  }
  // Without a copy, the engine pulls the image, or fails the build and names it.
  const bool isOutdated = co_await c_.locator.isStaleHere(image);
  if (!isOutdated) co_return std::string();
  if (failure.empty()) failure = c_.locator.faultOfMeaning(image).value_or("");
  if (failure.empty())
    failure = "no node can send the current one; pull, build or tag the image again";
  co_return "the builder has an outdated image " + image + ": " + failure;
}

BaseImages::Guard BaseImages::guard(base::Stream& client, OnRefusal onRefusal) {
  const auto scanner = std::make_shared<docker::ResolvedImageScanner>();
  return {[scanner](std::string_view bytes) { return readBuildRequest(*scanner, bytes); },
          [this, scanner, &client, onRefusal = std::move(onRefusal)](std::string_view bytes) {
            return refuseOutdated(scanner->readResponse(bytes), client, onRefusal);
          }};
}

base::Task<> BaseImages::refuseOutdated(std::vector<std::string> images, base::Stream& client,
                                        OnRefusal onRefusal) {
  for (const std::string& each : images) {
    const std::string image = docker::listedImageName(each);
    const bool isOutdated = co_await c_.locator.isStaleHere(image);
    if (!isOutdated) continue;
    std::string reason = co_await provide(image);
    if (reason.empty())
      reason = "the builder had an outdated image " + image +
               ", and has now fetched the current one; start the build again";
    c_.log.warn("build refused", {{"image", image}, {"reason", reason}});
    if (onRefusal) onRefusal(reason);
    const std::string frame = goAwayFrame(reason);
    co_await client.write(frame);
    throw base::StreamError(reason);
  }
}

}  // namespace orchestrator
