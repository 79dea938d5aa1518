#include "workloads/orchestrator/module.h"

#include "base/api_error.h"
#include "base/json.h"

namespace orchestrator {
namespace {

// A copy from the other image store has a new ID, which a create by digest finds only in its
// record.
constexpr base::milliseconds arrivedImageIsRecordedWithin(10'000);

api::FailoverPlan forecastFailover(const Healing& healing, const cluster::Nodes& nodes,
                                   const docker::Query& query) {
  const std::string name = query.value("node");
  std::optional<cluster::Node> node;
  if (!name.empty()) node = catalog::nodeCalled(nodes, name);
  if (!name.empty() && !node) throw base::ApiError(404, "node " + name + " not found");
  if (!query.has("dry-run"))
    throw base::ApiError(
        400,
        "the dry-run parameter is required: containers of a lost node are rescheduled "
        "automatically; use \"docker drover what-if\" for a preview");
  return healing.forecast(node ? std::optional(node->id) : std::nullopt);
}

}  // namespace

Module::Module(catalog::Context& c, scheduler::Module& placement, volumes::Module& volumes,
               overlay::Module& overlay, ingress::Module& ingress, const HealingSettings& failover,
               const RebalanceSettings& rebalance, const std::string& stateDir)
    : catchUp({c, c.causality, [&c] { return c.publisher.published(); },
               [&c] { return c.publisher.imagesPublished(); }}),
      images(
          c.loop, c.engine, c.nodes, c.causality, c.locator, c.publisher.images(), c.records, c.log,
          [&c] {
            c.publisher.imagesChanged();
            return c.publisher.published(arrivedImageIsRecordedWithin);
          },
          [this](cluster::Node source) { return catchUp.with({std::move(source)}); }),
      baseImages(c, images),
      savedTags(c, stateDir),
      layerExports(c.loop, c.engine, stateDir),
      names(c.loop, c.nodeClient, c.nodes, c.claims, c.locator, c.index, placement.scheduler,
            c.log),
      nameConflicts(c.loop, c.nodeClient, c.nodes, c.index, c.restrictions, c.log),
      renames({c.nodeClient, c.nodes, c.index, names}),
      placements(stateDir + "/placements", c.index, c.log),
      adminImages(c),
      localCreate(c.loop, c.engine, c.local, c.nodes, c.causality, c.locator, placement.scheduler,
                  names, volumes.moves, overlay.localNetworks, placements, adminImages,
                  c.restrictions),
      creation(c.loop, c.engine, c.local, c.nodes, c.causality, c.locator, c.index,
               placement.scheduler, names, volumes.claims, volumes.moves, localCreate, catchUp,
               images, overlay.localNetworks, overlay.service, c.log),
      globals({c, c.nodeClient, c.records, c.index, c.locator, placement.scheduler, names, creation,
               renames}),
      successors({c, c.store, c.index}),
      moves({c, c.nodeClient, c.records, c.store, c.causality, c.index, c.locator,
             placement.scheduler, names, creation, renames, successors,
             std::bind_front(&overlay::NetworkAddresses::lend, &overlay.addresses)}),
      relocation(
          {c, c.records, c.causality, catchUp, c.index, c.locator, placement.scheduler, moves}),
      rebalancing({c, c.nodeClient, c.causality, c.index, c.locator, placement.scheduler, moves,
                   relocation},
                  rebalance.rebalanceInterval),
      draining({c, c.records, c.index, placement.scheduler, moves, relocation, failover}),
      lostAfter(c, c.store, c.records),
      lostHosts(c.loop, c.nodes, lostAfter, c.log),
      healing({c, c.nodeClient, c.records, c.claims, c.store, c.index, c.locator,
               placement.scheduler, names, creation, moves, successors, lostHosts, failover,
               c.causality}),
      fencing({c, c.nodeClient, c.store, c.index, placement.scheduler, lostAfter, failover}),
      recovery({c, c.nodeClient, c.records, c.index, c.locator, relocation}) {
  if (overlay.isOn) placement.scheduler.enableRoutingMesh();
  placement.scheduler.setOverlayNetworks(
      [&overlay](std::string_view name) { return overlay.networks.countOf(name) > 0; });
  nameConflicts.follow(c.feed);
  c.publisher.setFetchedImages(images);
  localCreate.onPublished(std::bind_front(&ingress::Balancer::leavePorts, &ingress.balancer));

  c.routes.add({"POST", "/drover/heal?dry-run:boolean!&node", "cluster.heal", catalog::Target::none,
                "Shows where containers would go if their node failed. `dry-run` is required."},
               [this, &c](const auto& request) {
                 return forecastFailover(healing, c.nodes, request.query);
               });
  c.routes.add(
      {"GET", "/drover/rebalance?all:boolean&containers", "cluster.rebalance",
       catalog::Target::none,
       "Shows the moves that a rebalance would make, and the containers that cannot move."},
      [this](const auto& request) {
        return rebalancing.plan(parseRebalanceSelection(request.query));
      });
  c.routes.addForNodes("POST", "/drover/v1/images/fetch",
                       [this](const auto& request) { return images.fetch(request.body); });
  c.routes.addForNodes("POST", ImageTransfer::pulledRoute, [this](const auto& request) {
    images.pulled(std::string(base::text(base::parseJson(request.body), "image")));
    return std::string("{}");
  });
  c.routes.addForNodes("POST", LayerExports::route,
                       [this](const auto& request) { return layerExports.create(request.body); });
  c.routes.addForNodes("GET", "/drover/v1/images/exports/{id}", [this](const auto& request) {
    auto number = [&](const char* name) {
      return static_cast<uint64_t>(request.query.number(name).value_or(-1));
    };
    return layerExports.read(request.object, {number("offset"), number("length")});
  });
  c.routes.addForNodes("POST", Rebalancing::leaderRoute, [this](const auto& request) {
    return rebalancing.runHere(parseRebalanceSelection(docker::parseQuery(request.body)));
  });
  c.routes.addForNodes("POST", "/drover/v1/take-name",
                       [this](const auto& request) { return moves.takeName(request.body); });
  c.routes.addForNodes("GET", "/drover/v1/placements/{id}", [this](const auto& request) {
    return base::JsonWriter()
        .object()
        .member("Reason", placements.find(request.object))
        .endObject()
        .text();
  });
}

}  // namespace orchestrator
