#include "storage/failover.h"

#include "base/duration.h"
#include "base/wall_clock.h"
#include "cluster/catalog/offline_lists.h"
#include "cluster/catalog/volume_record.h"
#include "storage/freezer.h"
#include "storage/jobs/groups.h"
#include "storage/jobs/lost_volumes.h"
#include "workloads/orchestrator/failover/fencing.h"
#include "workloads/volumes/volume_conflicts.h"

namespace storage {
namespace {

constexpr milliseconds checkLostEvery(250);
constexpr std::chrono::seconds retiresWithin(30);

struct IncompleteCopy : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// On another node, the mount would hide the replica's files behind that host's own.
bool mountsDeviceOfHome(const Volume& volume) {
  const rapidjson::Document definition = base::parseJson(volume.definition);
  const rapidjson::Value& options = base::child(definition, "DriverOpts");
  return !volume.policy.isShared && !base::text(options, "device").empty() &&
         !catalog::isOffDiskType(base::text(options, "type"));
}

// A new home can be lost before the other volumes of its handover have followed the first. They
// must fail over together. The first write proves that the handover was not revoked.
base::Task<> followUnfinishedHandover(Site& site, Volume lead) {
  if (!lead.handover || lead.handover->phase != Handover::Phase::committed) co_return;
  const Directory::Change confirm = [&](Volume& each) { return each.handover == lead.handover; };
  const Directory::Change follow = [&](Volume& each) {
    return followHandover(each, *lead.handover);
  };
  for (const std::string& id : lead.handover->volumes) {
    if (site.volumes.get(id).home != lead.handover->from) continue;
    const bool isCurrent = co_await site.volumes.update(lead.id, confirm);
    if (isCurrent) co_await site.volumes.update(id, follow);
  }
}

// Nodes keep each other's records in memory. If all have restarted since the home was lost, as
// after a power cut, its containers cannot be recreated, and only its return can start them.
void requireKnownContainers(const Site& site, const Volume& volume) {
  const std::optional<cluster::Node> home = site.peers.find(volume.home);
  if (!home || home->complete || site.volumes.handoverOf(volume)) return;
  for (const auto& [id, policy] : volume.restarts) {
    if (!site.context.index.find(id).entry)
      throw std::runtime_error("no node knows container " + id.substr(0, 12) + " of volume " +
                               volume.name);
  }
}

// Just after a move, the former home needs a moment to put its copy aside.
base::Task<> awaitFormerHomes(Site& site, std::string id) {
  auto isAwaited = [&site](const Volume* volume) {
    return std::ranges::any_of(volume->holders, [&site](const auto& each) {
      return each.second.sequence != 0 && site.peers.isUp(each.first);
    });
  };
  for (const base::Time until = site.context.loop.now() + retiresWithin;
       site.context.loop.now() < until;) {
    const Volume& volume = site.volumes.get(id);
    if (!isAwaited(&volume) && std::ranges::none_of(companionsOf(site, volume), isAwaited)) break;
    co_await base::sleepFor(site.context.loop, checkLostEvery);
  }
}

}  // namespace

Failover::Failover(Site& site)
    : site_(site),
      chores_(site.context, controller_),
      controller_(
          site.context, {.name = "storage-failover", .resync = std::chrono::minutes(5)},
          [this] { reconcile(); }, [this] { chores_.clear(); }) {
  site.volumes.onChange([this] { controller_.wake(); });
}

// Every node notes when a home is lost, because any can become the leader.
void Failover::reconcile() {
  const base::Time now = site_.context.loop.now();
  const catalog::Leadership& leadership = site_.context.leadership;
  orchestrator::LostHosts& hosts = site_.orchestrator.lostHosts;
  const bool leads =
      leadership.isLeader() && leadership.hasQuorum() && !orchestrator::hasJustBooted();
  std::map<std::string, base::Time> lostAt;
  for (const auto& [id, volume] : site_.volumes.all()) {
    if (volume.removed || (!volume.policy.failsOver() && !volume.policy.isShared)) continue;
    const std::optional<cluster::Node> home = site_.peers.find(volume.home);
    if (home && home->self && home->complete && volume.loss && !volume.restore &&
        !site_.volumes.handoverOf(volume) && leadership.hasQuorum()) {
      auto report = [this, id = id](const std::string& why) {
        site_.reports.setError(id, "failover", why);
      };
      chores_.run("failover of " + volume.name, failOverLost(id), report);
    }
    if (!home || home->self) continue;
    if (leadership.isDegraded()) controller_.wakeAfter(checkLostEvery);
    if (!hosts.isLost(*home) || !leadership.hasQuorum()) continue;
    const base::Time since = lostAt[volume.home] =
        lostAt_.try_emplace(volume.home, now).first->second;
    if (!leads || !isFenced(volume, *home)) continue;
    const Handover* handover = site_.volumes.handoverOf(volume);
    if (handover && handover->phase == Handover::Phase::committed && handover->to != volume.home)
      continue;
    if (volume.policy.isShared) {
      chores_.run("new home of " + volume.name, moveSharedHome(volume));
    } else {
      chores_.run("failover of " + volume.name, failOver(id, since),
                  std::bind_front(&Failover::explain, this, id));
    }
  }
  lostAt_ = std::move(lostAt);
  std::erase_if(explained_, [this](const auto& each) { return !lostAt_.contains(each.first); });
}

bool Failover::isFenced(const Volume& volume, const cluster::Node& home) const {
  return site_.orchestrator.lostHosts.downFor(home.id) >=
         (site_.reports.of(volume).freezes ? frozenWithin(site_.healing)
                                           : orchestrator::fencedWithin(site_.healing));
}

// `docker ps` shows the reason, unless no node knows the containers.
void Failover::explain(const std::string& id, const std::string& why) {
  const Volume* volume = site_.volumes.find(id);
  const std::optional<cluster::Node> home = volume ? site_.peers.find(volume->home) : std::nullopt;
  if (why.empty() || !home || home->up) return;
  for (const auto* user : volumes::usersOn(site_.context.index, home->id, volume->name))
    site_.context.records.put(std::string(catalog::unhealedRecords) + user->first, why, true);
  if (explained_.emplace(home->id.text(), id).second)
    site_.context.log.warn("cannot fail a volume over",
                           {{"volume", volume->name}, {"reason", why}});
}

Failover::Plan Failover::planFor(const Volume& volume) const {
  Plan plan{{}, cargoOf(site_, volume)};
  if (!plan.cargo.obstacle.empty()) throw base::ApiError(409, plan.cargo.obstacle);
  for (const std::string& name : plan.cargo.volumes) {
    const Volume* each = site_.volumes.named(name);
    auto hasCopy = [each](const auto& holder) { return each->hasCopyOn(holder.first); };
    if (!each || each->home != volume.home || std::ranges::none_of(each->holders, hasCopy))
      throw base::ApiError(409, "volume " + name + " has no replica");
    plan.volumes.push_back(*each);
  }
  std::ranges::sort(plan.volumes, {}, &Volume::id);
  // An operation that the lost node did not finish has stopped some containers.
  for (const Volume& each : plan.volumes) {
    std::vector<Follower> stopped =
        each.handover ? each.handover->containers : std::vector<Follower>();
    if (each.restore) stopped = each.restore->containers;
    if (each.loss) std::ranges::copy(each.loss->containers, std::back_inserter(stopped));
    for (const Follower& follower : stopped) {
      const auto known = std::ranges::find(plan.cargo.containers, follower.id, &Follower::id);
      if (known == plan.cargo.containers.end()) {
        plan.cargo.containers.push_back(follower);
      } else {
        known->ran = known->ran || follower.ran;
      }
      const std::optional<std::string> successor =
          site_.orchestrator.healing.successorOf(follower.id);
      for (Follower& other : plan.cargo.containers)
        other.ran = other.ran || (follower.ran && other.id == successor);
    }
  }
  return plan;
}

// Containers that cannot follow must be gone first, and a node that is down cannot remove them.
Failover::Plan Failover::planPromotion(const Volume& volume) const {
  const std::string obstacle = cargoOf(site_, volume).obstacle;
  if (obstacle.empty()) return planFor(volume);
  const std::string node = site_.peers.nameOf(volume.home);
  const std::string removal =
      site_.isHome(volume)
          ? "remove that container"
          : "if node " + node + " is gone for good, run \"docker node rm --force " + node + "\"";
  throw base::ApiError(
      409, obstacle + "; " + removal + ", promote the volume, and create the container again");
}

base::Task<> Failover::failOver(std::string id, base::Time lostAt) {
  const base::KeyedLock::Guard lock =
      co_await site_.locks.acquire("failover", site_.volumes.get(id).home);
  const Volume volume = site_.volumes.get(id);
  const Handover* handover = site_.volumes.handoverOf(volume);
  if (site_.peers.isUp(volume.home) ||
      (handover && handover->phase == Handover::Phase::committed && handover->to != volume.home))
    co_return;
  co_await followUnfinishedHandover(site_, volume);
  const Plan plan = planFor(volume);
  for (const Volume& each : plan.volumes) requireKnownContainers(site_, each);
  co_await commitWithinMaxLoss(plan, lostAt);
}

// Nothing has written to the volume since the loss, but its companions may still be in use.
base::Task<> Failover::stopContainers(Volume volume) {
  const std::vector<Volume> group = groupOf(site_, volume);
  for (const Volume& each : group) {
    if (each.loss) co_await stopUsersOfLost(site_, each.id);
  }
  co_await requireOwnRecords(site_);
  const std::vector<User> users = co_await usersOf(site_, group);
  const auto active = std::ranges::find_if(users, &User::isActive);
  if (active != users.end())
    throw base::ApiError(
        409, "container " + active->name +
                 " uses a volume that would also return to the last sync; stop it first");
}

base::Task<> Failover::failOverLost(std::string id) {
  const base::KeyedLock::Guard lock = co_await site_.locks.acquire("failover", site_.peers.self());
  const Volume volume = site_.volumes.get(id);
  if (!volume.loss || !site_.isHome(volume) || site_.volumes.handoverOf(volume)) co_return;
  co_await stopContainers(volume);
  const base::Time lostAt =
      site_.context.loop.now() -
      std::chrono::seconds(std::max<int64_t>(base::unixTime() - volume.loss->since, 0));
  co_await commitWithinMaxLoss(planFor(site_.volumes.get(id)), lostAt);
}

base::Task<> Failover::commitWithinMaxLoss(Plan plan, base::Time lostAt) {
  milliseconds maxLoss = milliseconds::max();
  for (const Volume& each : plan.volumes) {
    if (!each.policy.failsOver())
      throw std::runtime_error("volume " + each.name + " lacks io.drover.failover.max-loss");
    maxLoss = std::min(maxLoss, each.policy.maxLoss);
  }
  const Standby standby = co_await chooseStandby(plan, "");
  if (standby.isTorn)
    throw std::runtime_error("the replicas of its volumes are from different times");
  const milliseconds loss =
      possibleLoss(standby.age, standby.askedAt - lostAt, site_.healing.fenceAfter);
  if (loss > maxLoss)
    throw std::runtime_error("replica is " + base::shortDuration(loss) + " old; max-loss is " +
                             base::shortDuration(maxLoss));
  co_await commit(plan, standby.node);
}

base::Task<std::string> Failover::promote(std::string id, std::string node, Progress progress) {
  const Volume volume = site_.volumes.get(id);
  const std::optional<cluster::Node> home = site_.peers.find(volume.home);
  const bool isLostHere = site_.isHome(volume) && lostInGroup(site_, volume);
  if (home && home->up && !isLostHere)
    throw base::ApiError(409,
                         "the volume's home, node " + home->name +
                             ", is up; use \"docker drover volume move\", which loses nothing");
  if (mountsDeviceOfHome(volume))
    throw base::ApiError(409, "volume " + volume.name +
                                  " mounts a directory or device of its home, so it cannot be "
                                  "promoted; restore it with \"docker drover volume restore " +
                                  volume.name + " --to NEW\", and mount that volume instead");
  // Only the containers of a volume with failover are stopped by a node that is cut off.
  if (home && !isLostHere && volume.policy.failsOver()) {
    const milliseconds delay = site_.orchestrator.lostAfter.of(home->id);
    progress("Waiting until node " + home->name + " must have stopped the containers");
    if (delay.count() > 0)
      progress("Its label io.drover.lost-after lets them run for " + base::shortDuration(delay) +
               "; if the host is off for good, \"docker node rm --force " + home->name +
               "\" ends the wait");
    for (const base::Time until =
             site_.context.loop.now() + delay + orchestrator::fencedWithin(site_.healing);
         site_.context.loop.now() < until && !isFenced(volume, *home) &&
         site_.volumes.get(id).epoch == volume.epoch;)
      co_await base::sleepFor(site_.context.loop, checkLostEvery);
  }
  if (isLostHere) co_await stopContainers(volume);
  co_await awaitFormerHomes(site_, id);
  // The user has accepted the loss of that home's writes, and not those of a later home.
  if (const Volume& now = site_.volumes.get(id); now.home != volume.home)
    throw base::ApiError(409, "volume " + volume.name + " has gone to node " +
                                  site_.peers.nameOf(now.home) + " meanwhile");
  co_await followUnfinishedHandover(site_, volume);
  const Plan plan = planPromotion(site_.volumes.get(id));
  const Standby standby = co_await chooseStandby(plan, node);
  const std::string name = site_.peers.nameOf(standby.node);
  const std::string torn = "the replicas of volumes " + namesOf(plan.volumes) + " on node " + name +
                           " are from different times";
  if (standby.isTorn && node.empty())
    throw base::ApiError(409,
                         torn + "; restore a snapshot, or use them anyway with --node " + name);
  co_await commit(plan, standby.node);
  progress("Starting the containers on node " + name);
  co_await awaitArrival(site_, site_.volumes.get(plan.volumes.front().id));
  co_return "Volume " + volume.name + " is now on node " + name + ", with its data of " +
      base::shortDuration(standby.age) + " ago." +
      (standby.isTorn ? " Note that " + torn + "." : "");
}

// A former home can have newer data than the replicas, and a new replica has none yet. An earlier
// copy does not take the place of a replica that cannot be examined.
base::Task<Failover::Standby> Failover::chooseStandby(Plan plan, std::string onlyNode) {
  const Volume& lead = plan.volumes.front();
  std::optional<Standby> best;
  std::string why = onlyNode.empty() ? "no other node has a replica" : "that node has no replica";
  std::vector<std::string> nodes = lead.nodesWith(Role::replica);
  std::ranges::copy(lead.nodesWith(Role::archive), std::back_inserter(nodes));
  bool hasUnknownReplica = false;
  for (const std::string& node : nodes) {
    const bool isReplica = lead.hasRole(node, Role::replica);
    if (node == lead.home || (!onlyNode.empty() && node != onlyNode) || !lead.hasCopyOn(node) ||
        (!isReplica && hasUnknownReplica && !best))
      continue;
    try {
      site_.peers.reachable(node);
      if (std::string misfit = whyCargoDoesNotFit(site_, plan.cargo, node); !misfit.empty())
        throw std::runtime_error(misfit);
      const Standby each = co_await examine(plan.volumes, node);
      auto rank = [](const Standby& one) {
        return std::tuple(!one.isTorn, one.epoch, one.askedAt - one.age);
      };
      if (!best || rank(each) > rank(*best)) best = each;
    } catch (const IncompleteCopy& error) {
      why = error.what();
    } catch (const std::exception& error) {
      why = error.what();
      hasUnknownReplica = hasUnknownReplica || (isReplica && site_.peers.find(node));
    }
  }
  if (!best) throw base::ApiError(409, why);
  co_return *best;
}

base::Task<Failover::Standby> Failover::examine(std::vector<Volume> volumes, std::string node) {
  Standby standby{node, milliseconds(0), UINT64_MAX, site_.context.loop.now()};
  std::vector<ReplicaReport> reports;
  for (const Volume& each : volumes) {
    if (!each.hasCopyOn(node))
      throw IncompleteCopy("node " + site_.peers.nameOf(node) + " has no replica of volume " +
                           each.name);
    Worker worker = co_await site_.workers.ensure(node, each.id);
    const Report state =
        co_await runProgram(worker, words("inspect", std::string("store=") + storePath), "state");
    reports.push_back(replicaReportOf(state));
  }
  const std::vector<ReplicaReport::Commit> commits = decideCommits(reports);
  std::vector<LinkedCopy> copies;
  copies.reserve(volumes.size());
  for (size_t i = 0; i < volumes.size(); i++)
    copies.push_back({commits[i].sequence, linksOf(site_, volumes[i])});
  standby.isTorn = areTorn(copies);
  for (const ReplicaReport::Commit& each : commits) {
    if (each.sequence == 0)
      throw IncompleteCopy("the replica on node " + site_.peers.nameOf(node) +
                           " is incomplete, or was changed from outside");
    standby.age = std::max(standby.age, each.age);
    standby.epoch = std::min(standby.epoch, each.epoch);
  }
  co_return standby;
}

base::Task<> Failover::commit(Plan plan, std::string node) {
  const Volume& seen = plan.volumes.front();
  const Handover handover{.from = seen.home,
                          .to = node,
                          .volumes = idsOf(plan.volumes),
                          .containers = plan.cargo.containers};
  Directory::Change change = [&](Volume& lead) {
    const bool isLostHere =
        site_.isHome(seen) && std::ranges::any_of(plan.volumes, [&](const Volume& each) {
          const Volume* now = each.id == lead.id ? &lead : site_.volumes.find(each.id);
          return now && now->loss && !now->restore;
        });
    return (isLostHere || !site_.peers.isUp(seen.home)) && commitFailover(lead, seen, handover);
  };
  const bool isCommitted = co_await site_.volumes.update(seen.id, std::move(change));
  if (!isCommitted) throw base::ApiError(409, "the volume's home has returned, or has changed");
  site_.context.log.warn("volume fails over", {{"volume", seen.name},
                                               {"from", site_.peers.nameOf(handover.from)},
                                               {"to", site_.peers.nameOf(node)}});
}

// A shared volume's home only takes its snapshots.
base::Task<> Failover::moveSharedHome(Volume volume) {
  Directory::Change change = [&](Volume& each) {
    if (each.epoch != volume.epoch) return false;
    each.holders[each.home] = {Role::archive};
    each.home = site_.peers.self();
    each.holders.erase(each.home);
    each.epoch++;
    return true;
  };
  co_await site_.volumes.update(volume.id, std::move(change));
}

}  // namespace storage
