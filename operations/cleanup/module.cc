#include "operations/cleanup/module.h"

#include <algorithm>

#include "base/fault.h"

namespace cleanup {
namespace {

constexpr const char* cleanupRoute = "/drover/v1/cleanup";
constexpr std::chrono::hours cleanupTimeout(1);

base::Task<std::string> cleanUpHere(Cleaner& cleaner, docker::Query query) {
  api::Cleanup report;
  report.images = co_await cleaner.runNow(query.flag("dry-run"), query.flag("all"));
  co_return base::encodeJson(report);
}

base::Task<> cleanUpNode(catalog::Context& c, Cleaner& cleaner, cluster::Node node,
                         docker::Query query, api::Cleanup& report) {
  try {
    if (!node.up) throw base::ApiError(503, "it is down");
    catalog::NodeReply reply;
    if (node.self) {
      reply.body = co_await cleanUpHere(cleaner, query);
    } else {
      const std::string target = std::string(cleanupRoute) +
                                 (query.flag("dry-run") ? "?dry-run=1" : "?dry-run=0") +
                                 (query.flag("all") ? "&all=1" : "");
      reply = co_await catalog::postToPeer(c.causality, node, target, "{}", cleanupTimeout);
      reply.outcome().throwIfFailed();
    }
    for (api::CleanedImage& each :
         base::decodeJson<api::Cleanup>(base::parseJson(reply.body)).images) {
      each.node = node.name;
      report.images.push_back(std::move(each));
    }
  } catch (const std::exception& error) {
    report.errors.push_back("node " + node.name + " was not cleaned up: " + error.what());
  }
}

base::Task<api::Cleanup> cleanUp(catalog::Context& c, Cleaner& cleaner, docker::Query query) {
  std::vector<cluster::Node> nodes = c.nodes.nodes();
  if (const std::string name = query.value("node"); !name.empty()) {
    const std::optional<cluster::Node> node = catalog::nodeCalled(c.nodes, name);
    if (!node) throw base::ApiError(404, "node " + name + " not found");
    nodes = {*node};
  }
  api::Cleanup report;
  base::Scope cleaning(base::tellFaults(c.log, "cleanup"));
  for (const cluster::Node& each : nodes)
    cleaning.spawn(cleanUpNode(c, cleaner, each, query, report));
  while (!cleaning.empty()) co_await cleaning.taskEnded().wait();
  std::ranges::stable_sort(report.images, {}, &api::CleanedImage::node);
  co_return report;
}

}  // namespace

Module::Module(catalog::Context& c, orchestrator::Module& orchestrator, services::Module& services,
               apps::Module& apps, const CleanupSettings& settings, const std::string& stateDir)
    : disk(c, settings),
      needed(c, services.directory, apps.stacks, disk),
      cleaner(c, needed, disk, apps.builtImages, settings, stateDir),
      logs(c) {
  orchestrator.images.onArrival(std::bind_front(&Cleaner::noteArrival, &cleaner));
  apps.stacks.onChange([this] { cleaner.wake(); });
  c.routes.add({"POST", "/drover/cleanup?dry-run:boolean&all:boolean&node", "image.prune",
                catalog::Target::none,
                "Removes the unused images that droverd has pulled, copied or built, or with `all` "
                "any unused image, and reports on every image."},
               [this, &c](const auto& request) { return cleanUp(c, cleaner, request.query); });
  c.routes.addForNodes("POST", cleanupRoute,
                       [this](const auto& request) { return cleanUpHere(cleaner, request.query); });
}

}  // namespace cleanup
