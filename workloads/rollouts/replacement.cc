#include "workloads/rollouts/replacement.h"

#include <algorithm>

#include "cluster/catalog/container_spec.h"
#include "cluster/catalog/retiring_name.h"
#include "labels/update_labels.h"
#include "workloads/rollouts/copied_files.h"
#include "workloads/rollouts/foreign_platform.h"
#include "workloads/scheduler/platform.h"

namespace rollouts {
namespace {

constexpr std::chrono::seconds nodeRestartsWithin(60), askNodeEvery(1), settledWithin(180);

// Returns the name of a container whose update has not ended, on a node that is up, or "".
std::string findUnfinishedUpdate(const catalog::Context& c) {
  for (const cluster::Node& node : c.nodes.nodes()) {
    for (const auto& [id, entry] : c.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      if (!node.up || facts.names.empty() ||
          !catalog::findLabel(facts.labels, labels::imageWatchLabel))
        continue;
      const std::optional<catalog::MovingName> name = catalog::parseMovingName(facts.names.front());
      const catalog::ContainerIndex::Entry* old =
          name ? c.index.find(name->shortId).entry : nullptr;
      if (old && old->second.owner == node.id) return name->name;
    }
  }
  return {};
}

}  // namespace

std::string specOfContainer(const catalog::Context& c,
                            const catalog::ContainerIndex::Entry& entry) {
  const cluster::Record* spec =
      c.records.find(entry.second.owner, catalog::specRecordOf(entry.first));
  return spec ? spec->value : "{}";
}

bool isVerdict(const base::Status& status) {
  return status.code() != orchestrator::updateInterrupted && status.code() != 503;
}

std::string Replacement::whyTied(const catalog::ContainerIndex::Entry& entry) const {
  if (c_.index.globals().contains(entry.first)) return "it is a global container";
  // A failover would start both the container and its successor on the volume.
  if (scheduler_.managedVolumeOf(entry.first, &scheduler::ManagedVolume::failsOver))
    return "it has a volume that fails over, which \"docker drover volume update --label-add "
           "io.drover.failover.max-loss=off VOLUME\" turns off";
  if (hasCopiedFiles(c_.store, catalog::labelMapOf(entry.second)))
    return "Compose has copied configs or secrets into it";
  for (const orchestrator::Unit& unit : orchestrator_.relocation.unitsOn(entry.second.owner)) {
    if (std::ranges::contains(unit, entry.first) && unit.back() != entry.first)
      return "other containers link to it, share its namespaces or volumes, or are its sidekicks";
  }
  return {};
}

bool Replacement::fitsNode(const std::string& spec, const cluster::Node& node) const {
  const labels::Decoded decoded = labels::decode(docker::CreateRequest(spec));
  return scheduler_.fitting(decoded.policy).keeping.contains(std::string(node.id.text()));
}

base::Task<std::string> Replacement::platformOf(cluster::Node node, std::string container) {
  const catalog::NodeReply inspected = co_await c_.nodeClient.inspect(node, container);
  if (!inspected.done) throw base::ApiError(503, "cannot inspect container " + container);
  const std::string imageId(base::text(base::parseJson(inspected.body), "Image"));
  const catalog::NodeReply image = co_await c_.nodeClient.get(node, "/images/" + imageId + "/json");
  if (image.status == 0) throw base::ApiError(503, "cannot inspect image " + imageId);
  std::string own;
  for (const cluster::NodeView& each : c_.nodes.nodeViews()) {
    if (each.id == node.id) own = scheduler::platformOf(each.record.os, each.record.architecture);
  }
  co_return foreignPlatform(inspected.body, image.body, own);
}

// An earlier leader may have left a container stopped. Starting it again needs the turn, and
// another update could stop the last replica that serves.
base::Task<std::shared_ptr<void>> Replacement::awaitTurn() {
  for (const base::Time end = c_.loop.now() + settledWithin;;) {
    std::shared_ptr<void> turn = co_await orchestrator_.relocation.turn();
    const std::string other = findUnfinishedUpdate(c_);
    if (other.empty()) co_return turn;
    turn.reset();
    if (c_.loop.now() >= end)
      throw base::ApiError(503, "an interrupted update of container " + other + " has not ended");
    co_await base::sleepFor(c_.loop, askNodeEvery);
  }
}

base::Task<base::Status> Replacement::awaitReady(cluster::Node node, Predecessor predecessor,
                                                 std::string successor) {
  base::Status ready = co_await base::statusOf(rollouts_.awaitReady(node, successor, predecessor));
  for (const base::Time end = c_.loop.now() + nodeRestartsWithin;
       ready.code() == 503 && c_.loop.now() < end;) {
    co_await base::sleepFor(c_.loop, askNodeEvery);
    ready = co_await base::statusOf(rollouts_.awaitReady(node, successor, predecessor));
  }
  if (ready.ok() || !isVerdict(ready)) co_return ready;
  co_return base::Status::failed("the new container " + ready.why());
}

}  // namespace rollouts
