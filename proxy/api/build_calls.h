#pragma once

// Builds in a cluster: on which node one runs, and how the images that its Dockerfile names get
// there.
//
// An engine resolves FROM in its own store or in a registry. droverd reads along while the client
// sends the Dockerfile, and holds those bytes back until it has fetched the images from other
// nodes.

#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "base/transfer.h"
#include "docker/dockerfile_scanner.h"
#include "proxy/api/api_context.h"
#include "proxy/api/object_calls.h"
#include "proxy/http/build_results.h"
#include "proxy/http/relay.h"
#include "workloads/orchestrator/images/admin_images.h"
#include "workloads/orchestrator/images/base_images.h"
#include "workloads/scheduler/scheduler.h"

namespace proxy {

class BuildCalls {
 public:
  struct Parts : ApiContext {
    orchestrator::BaseImages& baseImages;
    scheduler::Scheduler& scheduler;
    ObjectCalls& objects;
    orchestrator::AdminImages& adminImages;
  };
  // All parts must outlive it.
  explicit BuildCalls(Parts parts) : parts_(parts) {}

  // POST /build, on the node that its constraints select.
  base::Task<> build(Exchange& exchange, RouteMatch match);
  // POST /build, /session and /grpc for this node's engine.
  base::Task<> buildHere(Exchange& exchange, RouteMatch match);

  // Returns the options whose functions read along with a gRPC connection to BuildKit. `exchange`
  // must outlive them.
  RelayOptions grpcOptions(Exchange& exchange);

 private:
  struct Scan {
    docker::DockerfileScanner scanner;
    bool refusesOutdated = false;
    std::set<std::string> fetched = {};
    int unknownNames = 0;
  };
  // Returns the function that reads along with one stream. `query` is that of POST /build, if any.
  // With `refusesOutdated`, the function throws base::HttpError for an outdated image.
  base::Transfer::Inspect imageFetcher(std::string_view query, bool refusesOutdated);
  base::Task<> fetchNamedImages(std::shared_ptr<Scan> scan, std::string_view bytes);
  // These return the function that records what an admin builds. It is empty for other clients.
  base::Transfer::Inspect solveRecorder(const catalog::Principal& client);
  base::Transfer::Inspect resultRecorder(const catalog::Principal& client, RouteMatch match);
  base::Task<> record(std::vector<BuiltImage> images);

  Parts parts_;
  std::weak_ptr<docker::DockerfileScanner::SeenArguments> seenArguments_;  // of the open streams
};

}  // namespace proxy
