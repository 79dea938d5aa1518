#include "proxy/api/build_calls.h"

#include <utility>
#include <vector>

#include "base/json.h"
#include "base/url.h"
#include "docker/image_reference.h"
#include "docker/query.h"
#include "docker/version.h"
#include "workloads/scheduler/build_placement.h"

namespace proxy {
namespace {

// The record of a tag that was built a moment ago may not have arrived, so the nodes are asked. The
// scanner also finds words that are no images, which makes a limit necessary.
constexpr int mostUnknownNames = 8;

// An engine takes hexadecimal digits for the beginning of an image ID.
bool mayBeNewTag(const std::string& name) {
  return name.find_first_not_of("0123456789abcdef") != std::string::npos &&
         docker::parseImageReference(name).has_value();
}

base::Task<> inspectInTurn(const base::Transfer::Inspect& first,
                           const base::Transfer::Inspect& second, std::string_view bytes) {
  co_await first(bytes);
  if (second) co_await second(bytes);
}

// `second` may be empty.
base::Transfer::Inspect bothInspections(base::Transfer::Inspect first,
                                        base::Transfer::Inspect second) {
  return [first = std::move(first), second = std::move(second)](std::string_view bytes) {
    return inspectInTurn(first, second, bytes);
  };
}

}  // namespace

base::Task<> BuildCalls::build(Exchange& exchange, RouteMatch match) {
  catalog::Located located =
      scheduler::nodeForBuild(match.query, parts_.scheduler, parts_.locator, parts_.nodes.self());
  if (!located.node) {
    co_await parts_.objects.sendLocated(exchange, located);
  } else if (located.node->self) {
    co_await buildHere(exchange, match);
  } else {
    RelayOptions options;
    options.inspectResponse = resultRecorder(exchange.principal, match);
    co_await relay(exchange, *located.node->http, std::move(options));
  }
}

base::Task<> BuildCalls::buildHere(Exchange& exchange, RouteMatch match) {
  if (match.route().pattern == "/grpc")
    return parts_.local.passWith(exchange, match, grpcOptions(exchange));
  // The classic builder does not report which images it resolves, so the scanner's names decide.
  const bool refusesOutdated =
      match.route().pattern == "/build" && !docker::parseQuery(match.query).flag("pull");
  RelayOptions options;
  options.inspectUpload = imageFetcher(match.query, refusesOutdated);
  options.inspectResponse = resultRecorder(exchange.principal, match);
  return parts_.local.passWith(exchange, match, std::move(options));
}

RelayOptions BuildCalls::grpcOptions(Exchange& exchange) {
  orchestrator::BaseImages::Guard guard = parts_.baseImages.guard(*exchange.stream);
  RelayOptions options;
  options.inspectUpload = bothInspections(std::move(guard.request), imageFetcher("", false));
  options.inspectResponse =
      bothInspections(std::move(guard.response), solveRecorder(exchange.principal));
  return options;
}

base::Transfer::Inspect BuildCalls::solveRecorder(const catalog::Principal& client) {
  if (!parts_.adminImages.records(client)) return nullptr;
  return [this, scanner = std::make_shared<SolveScanner>()](std::string_view bytes) {
    return record(scanner->scan(bytes));
  };
}

base::Transfer::Inspect BuildCalls::resultRecorder(const catalog::Principal& client,
                                                   RouteMatch match) {
  if (match.route().pattern != "/build" || !parts_.adminImages.records(client)) return nullptr;
  return [this, scanner = std::make_shared<BuildProgressScanner>(match.query)](
             std::string_view bytes) { return record(scanner->scan(bytes)); };
}

// The client learns of the result only afterwards, so its next create finds the record.
base::Task<> BuildCalls::record(std::vector<BuiltImage> images) {
  for (BuiltImage& image : images) {
    if (image.names.empty() && docker::isOlderVersion(parts_.local.engineVersion(), "1.42")) {
      const cluster::Node here = catalog::NodeClient::here();
      std::string target = "/images/" + base::encodeQueryValue(image.ids.front()) + "/json";
      const catalog::NodeReply reply = co_await parts_.nodeClient.get(here, std::move(target));
      image.names = base::texts(base::parseJson(reply.body), "RepoTags");
    }
    for (const std::string& name : image.names)
      co_await parts_.adminImages.confirm(name, image.ids);
  }
}

base::Transfer::Inspect BuildCalls::imageFetcher(std::string_view query, bool refusesOutdated) {
  const rapidjson::Document given = base::parseJson(docker::parseQuery(query).value("buildargs"));
  docker::DockerfileScanner::Arguments arguments;
  if (given.IsObject()) {
    for (const auto& each : given.GetObject()) {
      if (each.value.IsString())
        arguments.emplace(base::asText(each.name), base::asText(each.value));
    }
  }
  auto seen = seenArguments_.lock();
  if (!seen) seenArguments_ = seen = std::make_shared<docker::DockerfileScanner::SeenArguments>();
  // Shared by the copies of the returned function.
  auto scan = std::make_shared<Scan>(
      Scan{docker::DockerfileScanner(std::move(arguments), std::move(seen)), refusesOutdated});
  return [this, scan](std::string_view bytes) { return fetchNamedImages(scan, bytes); };
}

base::Task<> BuildCalls::fetchNamedImages(std::shared_ptr<Scan> scan, std::string_view bytes) {
  std::vector<std::string> images = scan->scanner.scan(bytes);
  // Other nodes must not be asked for a value that may be a secret.
  for (std::string& each : scan->scanner.takeArguments()) {
    if (parts_.locator.isTag(each)) images.push_back(std::move(each));
  }
  for (const std::string& image : images) {
    if (scan->fetched.contains(image)) continue;
    if (!parts_.locator.isTag(image)) {
      if (!mayBeNewTag(image) || scan->unknownNames == mostUnknownNames) continue;
      scan->unknownNames++;
    }
    scan->fetched.insert(image);
    const std::string outdated = co_await parts_.baseImages.provide(image);
    if (!outdated.empty() && scan->refusesOutdated) throw base::HttpError(503, outdated);
  }
}

}  // namespace proxy
