#include "overlay/preview_builds.h"

#include "base/api_error.h"

namespace overlay {

PreviewBuilds::PreviewBuilds(catalog::Context& context, DataPath& dataPath)
    : context_(context),
      dataPath_(dataPath),
      controller_(
          context,
          {.name = "preview-builds", .runsOn = catalog::RunsOn::demand, .wakesOnNodes = false},
          [this] { return reconcile(); }) {
  const auto changed = [this](const cluster::NodeId& owner) {
    if (builds_ > 0 && owner == context_.nodes.self()) controller_.wake();
  };
  context.feed.on(
      catalog::containerKind,
      {[changed](const catalog::FedRecord<catalog::ContainerFacts>& each) { changed(each.owner); },
       [changed](const cluster::NodeId& owner, const std::string&) { changed(owner); }});
}

base::Task<base::ScopeGuard> PreviewBuilds::confine() {
  builds_++;
  base::ScopeGuard release([this] {
    if (--builds_ == 0) dataPath_.setBuildBridge({});
  });
  controller_.wake();
  co_await controller_.settled();
  co_await dataPath_.settled();
  if (const std::string& why = error_.empty() ? dataPath_.fault() : error_; !why.empty())
    throw base::ApiError(503, "it cannot keep the build from the cloud's metadata service: " + why);
  co_return std::move(release);
}

base::Task<> PreviewBuilds::reconcile() {
  const catalog::NodeReply reply =
      co_await context_.nodeClient.get(catalog::NodeClient::here(), "/networks/bridge");
  // An engine without a default bridge gives the steps no network.
  error_ = reply.done || reply.status == 404 ? "" : reply.why();
  if (reply.done && builds_ > 0) dataPath_.setBuildBridge(buildBridgeOf(reply.body));
}

}  // namespace overlay
