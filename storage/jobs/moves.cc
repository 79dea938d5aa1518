#include "storage/jobs/moves.h"

#include "base/wall_clock.h"
#include "storage/jobs/followers.h"
#include "storage/jobs/home_check.h"
#include "storage/model/loss.h"

namespace storage {
namespace {

// A partial copy stays for the next attempt, unless it has filled the destination's disk.
base::Task<> copyAhead(Site& site, SyncRound& round, std::string to) {
  co_await round.open();
  const std::string error = co_await errorOf(round.catchUp());
  if (error.empty()) co_return;
  const Directory::Change expire = [&](Volume& each) {
    return each.hasRole(to, Role::archive) &&
           std::exchange(each.holders[to].keepsCopyUntil, 0) != 0;
  };
  for (const SyncRound::Lane& lane : round.lanes) {
    if (isDiskFullError(error)) co_await site.volumes.update(lane.volume.id, expire);
  }
  throw std::runtime_error(error);
}

// A revoked failover can return the volumes to a home that had not received the containers of an
// earlier move yet. Returns the handover's containers as they are on this node.
base::Task<std::vector<Follower>> fetchContainers(Site& site, Volume lead) {
  const Handover handover = lead.handover.value_or(Handover());
  std::vector<Follower> containers = handover.containers;
  for (Follower& each : containers) {
    const auto* entry = site.context.index.find(each.id).entry;
    if (!wasRevoked(handover) || (entry && entry->second.owner == site.context.nodes.self()))
      continue;
    base::Result<std::string> successor =
        co_await site.orchestrator.healing.followVolume(each.id, false);
    if (!successor.ok() && successor.status().code() == 404) continue;
    if (!successor.ok()) throw std::runtime_error(successor.why());
    const std::string earlier = std::exchange(each.id, std::move(successor.value()));
    const Directory::Change keepPolicy = [&](Volume& volume) {
      auto policy = volume.restarts.extract(earlier);
      if (policy) volume.restarts[each.id] = std::move(policy.mapped());
      return !policy.empty();
    };
    for (const std::string& id : handover.volumes) co_await site.volumes.update(id, keepPolicy);
  }
  co_return containers;
}

void refuseRunningJobs(const Site& site, const Cargo& cargo) {
  for (const std::string& id : cargo.tasks) {
    if (const auto* entry = site.context.index.find(id).entry) refuseJobTask(site, *entry);
  }
}

}  // namespace

base::Task<> awaitArrival(Site& site, const Volume& lead) {
  base::JsonWriter json;
  json.object().member("ID", lead.id).member("Epoch", lead.epoch).endObject();
  return discardResult(site.peers.call(lead.home, "arrive", json.text(), catalog::stopTimeout));
}

// A replica needs the least copying.
std::string Moves::chooseNode(const Volume& volume, const Cargo& cargo) {
  std::vector<std::string> nodes = volume.nodesWith(Role::replica);
  for (const scheduler::Candidate& each : site_.scheduler.place({}, volume.name).candidates)
    nodes.push_back(each.id);
  std::string why = "no other node is active";
  for (const std::string& node : nodes) {
    if (node == volume.home || !site_.peers.isUp(node) || volume.isLeftOn(node) ||
        site_.scheduler.place({}, volume.name, false, false, node).candidates.empty())
      continue;
    why = whyCargoDoesNotFit(site_, cargo, node);
    if (why.empty()) return node;
  }
  throw base::ApiError(409, why);
}

base::Task<> Moves::move(std::string name, std::string to, Progress progress,
                         std::optional<std::vector<Follower>> returning) {
  if (!site_.context.leadership.hasQuorum())
    throw base::ApiError(503, "a move needs a quorum; see \"docker node ls\"");
  co_await requireOwnRecords(site_);
  Volume first = site_.volumes.named(name) ? *site_.volumes.named(name) : Volume();
  if (first.loss) throw base::ApiError(409, lossMessage(first, first.loss->reason));
  first.name = name;
  if (first.home.empty()) first.home = site_.peers.self();
  const Cargo planned = cargoOf(site_, first);
  if (!planned.obstacle.empty()) throw base::ApiError(409, planned.obstacle);
  refuseRunningJobs(site_, planned);
  if (to.empty()) to = chooseNode(first, planned);
  site_.peers.reachable(to);
  if (std::string why = returning ? "" : whyCargoDoesNotFit(site_, planned, to); !why.empty())
    throw base::ApiError(409, why);

  // Until the lock is held, a volume without a policy could lose its new object.
  const base::KeyedLock::Guard pinned = co_await site_.locks.acquire("move", planned.volumes);
  std::vector<Volume> volumes;
  for (const std::string& each : planned.volumes) {
    const std::string id = co_await adoption_.adopt(each);
    volumes.push_back(site_.volumes.get(id));
  }
  std::ranges::sort(volumes, {}, &Volume::id);
  co_await reserve(volumes, to);
  co_await bringImages(planned, to);
  if (progress) progress("Copying the data while the containers run");
  // A replica applies changes only at a commit, which should not hold many while nothing runs.
  if (first.hasRole(to, Role::replica) &&
      strictestConsistency(volumes) != labels::Consistency::stop)
    co_await errorOf(snapshots_.sync(volumes));

  base::KeyedLock::Guard lock = co_await site_.locks.acquire(captureLock, idsOf(volumes));
  SyncRound round(site_, progress);
  for (Volume& each : volumes) {
    each = site_.volumes.get(each.id);
    if (!site_.isHome(each) || site_.volumes.handoverOf(each) || each.restore)
      throw base::ApiError(409, "volume " + each.name + " is being moved, restored or removed");
    round.add(each, to);
  }
  co_await copyAhead(site_, round, to);
  const std::string leadId = volumes.front().id;
  const std::string request =
      base::JsonWriter().object().members("Volumes", idsOf(volumes)).endObject().text();
  co_await site_.peers.call(to, "expect", request, catalog::stopTimeout);

  const Cargo cargo = cargoOf(site_, volumes.front());
  if (!cargo.obstacle.empty() || cargo.volumes != planned.volumes)
    throw base::ApiError(409, "the volume's containers have changed during the move");
  refuseRunningJobs(site_, cargo);
  Handover handover{.cause = returning ? Handover::Cause::moveBack : Handover::Cause::move,
                    .from = site_.peers.self(),
                    .to = to,
                    .volumes = idsOf(volumes),
                    .containers = cargo.containers};
  for (const Follower& each : returning.value_or(std::vector<Follower>())) {
    const auto known = std::ranges::find(handover.containers, each.id, &Follower::id);
    if (known == handover.containers.end()) {
      handover.containers.push_back(each);
    } else {
      known->ran = each.ran;
    }
  }
  if (progress) progress("Stopping the containers for the last pass");
  std::string error = co_await errorOf(switchOver(round, volumes, handover));
  if (!error.empty()) {
    // Without its engine, this node cannot tell whether the stops have ended. rollBack() follows.
    const std::string outage = co_await errorOf(requireEngine(site_));
    std::string later = "drover starts the containers when the engine responds";
    if (outage.empty()) later = co_await errorOf(rollBackLocked(leadId));
    if (!later.empty()) error += "; " + later;
  }
  if (site_.volumes.get(leadId).home != to) throw std::runtime_error(error);
  lock.release();
  if (progress) progress("Starting the containers on node " + site_.peers.nameOf(to));

  co_await awaitArrival(site_, site_.volumes.get(leadId));
}

// With a role, the destination removes its partial copy later if the move fails.
base::Task<> Moves::reserve(std::vector<Volume> volumes, std::string to) {
  for (const Volume& volume : volumes) {
    if (volume.isExternal || volume.policy.isShared)
      throw base::ApiError(
          409, "volume " + volume.name + " has a driver or driver options, so it cannot move");
    if (volume.home == to)
      throw base::ApiError(
          409, "volume " + volume.name + " is already on node " + site_.peers.nameOf(to));
    // It puts its copy aside within seconds after a move.
    for (int waits = 0; waits < 300 && site_.volumes.get(volume.id).hasRole(to, Role::former);
         waits++)
      co_await base::sleepFor(site_.context.loop, milliseconds(100));
    Directory::Change hold = [&](Volume& each) {
      if (each.isLeftOn(to) || each.hasRole(to, Role::released))
        throw base::ApiError(409, "node " + site_.peers.nameOf(to) +
                                      " still has an earlier copy of volume " + each.name +
                                      "; see \"docker drover volume ls\"");
      if (!each.hasRole(to, Role::replica))
        each.holders[to] = {Role::archive, base::unixTime() + keepCopySeconds};
      return !each.hasRole(to, Role::replica);
    };
    co_await site_.volumes.update(volume.id, std::move(hold), catalog::Wait::allNodes);
  }
}

base::Task<> Moves::bringImages(Cargo cargo, std::string to) {
  for (const Follower& each : cargo.containers) cargo.tasks.push_back(each.id);
  std::set<std::string> images;
  for (const std::string& id : cargo.tasks) {
    if (const auto* entry = site_.context.index.find(id).entry) images.insert(entry->second.image);
  }
  const cluster::Node node = site_.peers.reachable(to);
  for (const std::string& image : images) {
    const catalog::NodeReply found = co_await site_.context.nodeClient.get(
        node, "/images/" + orchestrator::inPath(image) + "/json");
    if (found.done) continue;
    const base::Status fetched = co_await site_.orchestrator.creation.fetchOrPull(image, node, "");
    if (!fetched.ok())
      throw base::ApiError(
          409, "cannot get image " + image + " on node " + node.name + ": " + fetched.why());
  }
}

base::Task<> Moves::switchOver(SyncRound& round, std::vector<Volume> volumes, Handover handover) {
  const std::string leadId = volumes.front().id;
  Directory::Change change = [&](Volume& lead) { return beginMove(lead, handover); };
  bool isChanged = co_await site_.volumes.update(leadId, change);
  if (!isChanged) throw base::ApiError(409, "the volume has changed during the move");
  co_await stopUsers(site_, volumes, handover.containers);
  const bool isStable = co_await round.capture();
  if (!isStable) throw std::runtime_error("another process writes to the volume");
  co_await round.commit();
  const std::vector<User> users = co_await usersOf(site_, volumes);
  if (std::ranges::any_of(users, &User::isActive))
    throw base::ApiError(409, "a container was started on the engine's socket during the move");
  change = [&](Volume& lead) { return commitMove(lead, round.sequence); };
  isChanged = co_await site_.volumes.update(leadId, change);
  if (!isChanged) throw base::ApiError(409, "the volume has changed during the move");
}

// The engine may still be stopping a container, and would end it after its start. The write proves
// that the move is not committed, and that this node has the quorum to start the containers again.
base::Task<> Moves::rollBack(std::string leadId) {
  const base::KeyedLock::Guard lock = co_await site_.locks.acquire(captureLock, leadId);
  const Directory::Change confirm = [this](Volume& lead) {
    return lead.handover && lead.handover->phase == Handover::Phase::stopping && site_.isHome(lead);
  };
  const bool isStopping = co_await site_.volumes.update(leadId, confirm);
  const Handover handover = site_.volumes.get(leadId).handover.value_or(Handover());
  if (isStopping) {
    co_await repeatStops(site_, handover.containers);
    co_await requireEngine(site_);
  }
  co_await rollBackLocked(std::move(leadId));
}

// The first edit fails if an attempt to commit has succeeded unnoticed.
base::Task<> Moves::rollBackLocked(std::string leadId) {
  co_await site_.volumes.update(leadId, abortMove);
  const Volume lead = site_.volumes.get(leadId);
  if (!lead.handover || lead.handover->phase != Handover::Phase::aborted || !site_.isHome(lead))
    co_return;
  const std::vector<Follower> containers = co_await fetchContainers(site_, lead);
  // The host may have lost its disk while the containers were stopped. They then wait for a remedy.
  const Directory::Change postpone = [&](Volume& each) {
    if (each.loss) addStopped(*each.loss, containers);
    return each.loss.has_value();
  };
  for (const std::string& id : lead.handover->volumes) {
    co_await errorOf(discardResult(checkHome(site_, id)));
    if (site_.volumes.get(id).loss) co_await site_.volumes.update(id, postpone);
  }
  const std::string error = co_await startFollowersOrPostpone(site_, containers);
  Directory::Change clear = [&](Volume& each) {
    return each.handover == lead.handover && std::exchange(each.handover, {});
  };
  co_await site_.volumes.update(leadId, std::move(clear));
  if (!error.empty()) throw std::runtime_error(error);
}

}  // namespace storage
