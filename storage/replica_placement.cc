#include "storage/replica_placement.h"

#include "base/wall_clock.h"
#include "cluster/catalog/container_spec.h"

namespace storage {
namespace {

constexpr std::chrono::seconds needsValidFor(45), unusableFor(120), defaultHealthInterval(30);

std::string zoneOf(const cluster::NodeView& node) {
  for (const char* key : {"io.drover.zone", "zone"}) {
    if (const auto found = node.record.labels.find(key); found != node.record.labels.end())
      return found->second;
  }
  return {};
}

// Each pause restarts the engine's timer for the next health check.
std::string healthWarning(const Site& site, const Volume& volume) {
  const cluster::NodeId self = site.context.nodes.self();
  if (volume.policy.syncInterval.count() == 0 ||
      volume.policy.consistency != labels::Consistency::pause)
    return {};
  for (const auto* user : recordedUsersOn(site, self, volume.name)) {
    const cluster::Record* spec =
        site.context.records.find(self, catalog::specRecordOf(user->first));
    if (!spec || !docker::CreateRequest(spec->value).hasHealthcheck()) continue;
    const std::chrono::nanoseconds interval(
        base::number(base::child(base::parseJson(spec->value), "Healthcheck"), "Interval") &
        INT64_MAX);
    if ((interval.count() > 0 ? interval : defaultHealthInterval) >= volume.policy.syncInterval)
      return "the health check of container " + orchestrator::calledName(*user) +
             " may never run, because its interval is not shorter than io.drover.replica.interval";
  }
  return {};
}

}  // namespace

ReplicaPlacement::ReplicaPlacement(Site& site) : site_(site) {
  site.context.leadership.onChange([this] { needs_.clear(); });
}

const ReplicaPlacement::Needs& ReplicaPlacement::needsOf(const Volume& volume) {
  const base::Time now = site_.context.loop.now();
  std::erase_if(needs_, [now](const auto& each) { return now >= each.second.validUntil; });
  const auto [found, isNew] = needs_.try_emplace(volume.id, Needs{now + needsValidFor, {}, {}});
  Needs& needs = found->second;
  if (!isNew) return needs;
  needs.warning = healthWarning(site_, volume);
  // A promotion takes them all, with or without a label for moves.
  const Cargo cargo = cargoOf(site_, volume);
  needs.volumes = cargo.volumes;
  if (!volume.policy.moves) return needs;
  // A container's spec is published a moment after it is created.
  if (cargo.lacksSpec) {
    needs.validUntil = now;
  } else if (!cargo.obstacle.empty()) {
    needs.warning = cargo.obstacle;
  }
  for (const cluster::Node& node : site_.context.nodes.nodes()) {
    const std::string id(node.id.text());
    if (!volume.policy.failsOver() || node.self || !node.up) continue;
    if (std::string why = whyCargoDoesNotFit(site_, cargo, id); !why.empty())
      needs.misfits[id] = why;
  }
  return needs;
}

std::vector<std::string> ReplicaPlacement::wanted(const Volume& volume,
                                                  const std::vector<Volume>& group) {
  const base::Time now = site_.context.loop.now();
  const Needs& needs = needsOf(volume);
  // Of the volumes that change their home together, the first chooses, and the others follow it.
  const Volume* lead = &group.front();
  for (const std::string& name : needs.volumes) {
    const Volume* each = site_.volumes.named(name);
    if (each && each->policy.replicas > 0 && each->id < lead->id) lead = each;
  }
  labels::Policy policy;
  policy.constraints = volume.policy.replicaConstraints;
  std::vector<ReplicaCandidate> nodes;
  for (const cluster::NodeView& view : site_.context.nodes.nodeViews()) {
    if (view.status == cluster::Status::left) continue;
    ReplicaCandidate& node =
        nodes.emplace_back(ReplicaCandidate{std::string(view.id.text()), zoneOf(view)});
    const bool isReplica = volume.hasRole(node.node, Role::replica);
    node.isUp = view.status != cluster::Status::failed;
    if (node.isUp) downSince_.erase(node.node);
    if (!node.isUp) node.downFor = now - downSince_.try_emplace(node.node, now).first->second;
    node.isDrained = view.record.availability == "drain";
    const scheduler::Placement placement =
        site_.scheduler.place(policy, volume.name, true, false, node.node);
    // A replica stays on a node that is only paused or unwell.
    node.isEligible =
        !placement.candidates.empty() ||
        (isReplica &&
         std::ranges::none_of(placement.rejected, [&](const scheduler::Rejection& each) {
           return each.id == node.node && each.filter == "constraint";
         }));
    node.isUsable = now >= unusableUntil_[node.node];
    node.fitsContainers =
        !needs.misfits.contains(node.node) || (isReplica && view.record.availability == "pause");
    node.hasRelatedReplica = lead->id != volume.id && lead->hasRole(node.node, Role::replica);
  }
  return chooseReplicas(volume, nodes);
}

bool ReplicaPlacement::isSettled(const Volume& volume, const std::vector<Volume>& group) {
  const std::vector<std::string> current = volume.nodesWith(Role::replica);
  const Needs& needs = needsOf(volume);
  std::string warning = needs.warning;
  if (volume.hasRole(volume.home, Role::replica)) {
    warning = "its only replica is on its own node, because no other node can keep one" +
              (lastRefusal_.empty() ? "" : " (" + lastRefusal_ + ")");
  } else if (!current.empty() && std::ranges::all_of(current, [&](auto& each) {
               return needs.misfits.contains(each);
             })) {
    warning = "it cannot fail over: " + needs.misfits.at(current.front());
  }
  site_.reports.setWarning(volume.id, "replica", warning);
  if (!volume.policyError.empty() && volume.policy.replicas == 0) return true;
  if (current.empty() && volume.policy.replicas == 0) return true;
  const Volume& first = group.front();
  if (first.id != volume.id && first.policy.replicas > 0 && first.nodesWith(Role::replica).empty())
    return true;
  if (wanted(volume, group) != current) return false;
  site_.reports.setError(volume.id, "replica", "");
  return true;
}

base::Task<> ReplicaPlacement::settle(std::string id) {
  for (;;) {
    const Volume volume = site_.volumes.get(id);
    const std::vector<std::string> nodes = wanted(volume, groupOf(site_, volume));
    std::string error;
    for (const std::string& node : nodes) {
      if (volume.hasRole(node, Role::replica) || !error.empty()) continue;
      error = co_await errorOf(discardResult(site_.workers.ensure(node, id)));
      if (error.empty()) continue;
      if (node == volume.home) throw std::runtime_error(error);
      unusableUntil_[node] = site_.context.loop.now() + unusableFor;
      lastRefusal_ = error;
    }
    if (!error.empty()) continue;
    Directory::Change change = [&](Volume& each) {
      if (each.epoch != volume.epoch || each.removed || each.handover) return false;
      const std::map<std::string, Holder> before = each.holders;
      setReplicas(each, nodes, base::unixTime());
      return each.holders != before;
    };
    co_await site_.volumes.update(id, std::move(change));
    co_return;
  }
}

}  // namespace storage
