#include "storage/jobs/arrivals.h"

#include "base/wall_clock.h"
#include "storage/jobs/followers.h"
#include "storage/jobs/home_check.h"
#include "storage/model/loss.h"

namespace storage {
namespace {

// A job's worker exits after a minute without use.
constexpr std::chrono::seconds expectFor(45);
constexpr std::chrono::seconds awaitRecordsFor(10);
// A container that fails within this time after a move is moved back.
constexpr milliseconds trialTime(1'500);

}  // namespace

Arrivals::Arrivals(Site& site, Moves& moves)
    : site_(site), moves_(moves), expectation_(site.context.loop) {
  site.peers.handle("expect", std::bind_front(&Arrivals::expect, this));
  site.peers.handle("arrive", std::bind_front(&Arrivals::awaitEnd, this));
}

base::Task<std::string> Arrivals::expect(std::string request) {
  const std::vector<std::string> ids = base::texts(base::parseJson(request), "Volumes");
  if (ids.empty()) throw base::ApiError(400, "a volume is required");
  for (const std::string& id : ids) {
    const std::string name = site_.volumes.get(id).name;
    const std::optional<std::string> exists = co_await site_.workers.inspectVolume(name);
    if (exists)
      throw base::ApiError(409, "node " + site_.peers.nameOf(site_.peers.self()) +
                                    " has another volume that is named " + name);
  }
  Workers::JobWorker worker = co_await renamer(ids.front());
  co_await runProgram(*worker, words("sync", std::string("path=") + storePath));
  expected_ = std::move(worker);
  expectation_.start(expectFor, [this] { expected_.reset(); });
  co_return "{}";
}

base::Task<Workers::JobWorker> Arrivals::renamer(std::string volumeId) {
  if (expected_) co_return std::exchange(expected_, nullptr);
  const JobNeeds needs{.store = std::move(volumeId), .hasEngineVolumes = true};
  co_return co_await site_.workers.startJob(site_.peers.self(), needs);
}

base::Task<std::string> Arrivals::awaitEnd(std::string request) {
  const std::string id = requestedId(request);
  const uint64_t epoch = base::number(base::parseJson(request), "Epoch");
  for (;;) {
    const auto failure = failures_.find(id);
    if (failure != failures_.end() && failure->second.first == epoch)
      throw base::ApiError(409, failure->second.second);
    const Volume& lead = site_.volumes.get(id);
    if (lead.epoch >= epoch && !lead.handover && !site_.locks.isHeld("arrive", id)) co_return "{}";
    co_await base::sleepFor(site_.context.loop, milliseconds(20));
  }
}

base::Task<> Arrivals::arrive(std::string leadId) {
  const base::KeyedLock::Guard lock = co_await site_.locks.acquire("arrive", leadId);
  const Volume lead = site_.volumes.get(leadId);
  if (!lead.handover || lead.handover->phase != Handover::Phase::committed || !site_.isHome(lead))
    co_return;
  failures_.erase(leadId);
  const std::string error = co_await errorOf(arriveLocked(lead));
  if (error.empty()) co_return;
  failures_[leadId] = {lead.epoch, error};
  throw std::runtime_error(error);
}

base::Task<> Arrivals::arriveLocked(Volume lead) {
  const Handover handover = lead.handover.value_or(Handover());
  const std::vector<Volume> volumes = co_await currentVolumes(lead);
  if (volumes.empty()) co_return;
  // After a restart, a container that this node has not heard of yet would pass for removed.
  const catalog::Leadership& leadership = site_.context.leadership;
  while (!leadership.isSynced(leadership.enteredAt() + awaitRecordsFor, [&](const auto& node) {
    return node.complete || node.id.text() != handover.from;
  }))
    co_await base::sleepFor(site_.context.loop, milliseconds(100));
  const bool canRevoke = co_await isUntouched(volumes, handover);
  const std::vector<Volume> sealed = co_await seal(volumes, handover);
  if (canRevoke && sealed.size() < volumes.size()) {
    Directory::Change revoke = [&](Volume& each) { return revokeHandover(each, handover); };
    for (auto each = volumes.rbegin(); each != volumes.rend(); ++each)
      co_await site_.volumes.update(each->id, revoke);
    throw std::runtime_error("the replica on node " + site_.peers.nameOf(lead.home) +
                             " is incomplete, or was changed from outside");
  }
  for (const Volume& volume : volumes) {
    Directory::Change follow = [&](Volume& each) {
      return each.epoch + 1 == volume.epoch && followHandover(each, handover);
    };
    co_await site_.volumes.update(volume.id, std::move(follow));
  }
  const std::string loss = co_await promote(volumes, idsOf(sealed));
  // No sync runs during a restore, so the replicas have the data from before an unfinished one.
  const Directory::Change dropRestore = [this](Volume& each) {
    return site_.isHome(each) && std::exchange(each.restore, {});
  };
  for (const Volume& volume : volumes) co_await site_.volumes.update(volume.id, dropRestore);
  site_.volumes.markPromoted(lead);

  std::vector<Follower> containers = handover.containers;
  // They still come here, because the former home's copy cannot be promoted while they use it.
  for (Follower& each : containers) each.ran = each.ran && loss.empty();
  const std::string error = co_await bringContainers(containers, handover.cause);
  const bool movesBack =
      !error.empty() && handover.cause == Handover::Cause::move && site_.peers.isUp(handover.from);
  const bool isCreated = std::ranges::all_of(containers, [this](const Follower& each) {
    const auto* entry = site_.context.index.find(each.id).entry;
    return !entry || entry->second.owner == site_.context.nodes.self();
  });
  // An old container keeps its node from taking the volume back, so its creation is repeated.
  if (!isCreated) throw std::runtime_error(error);
  // Once the handover has ended, only the directory's recorded identity can reveal a lost disk.
  for (const Volume& each : volumes) {
    if (error.empty() && loss.empty()) co_await checkHome(site_, each.id);
  }
  co_await finish(lead, containers);
  if (!loss.empty()) throw std::runtime_error(loss);
  if (error.empty()) co_return;
  if (!movesBack) throw std::runtime_error(error);
  // The new containers may have written, so this is a move like any other.
  std::optional<std::vector<Follower>> returning = std::move(containers);
  const std::string back =
      co_await errorOf(moves_.move(lead.name, handover.from, nullptr, std::move(returning)));
  throw std::runtime_error(error + (back.empty() ? "; the volume was moved back"
                                                 : "; it cannot be moved back: " + back));
}

// Returns the volumes as they are after the handover, or nothing if it is over. The writes prove
// that this node's view is current, which after an absence it is not. The lead comes last.
base::Task<std::vector<Volume>> Arrivals::currentVolumes(Volume lead) {
  const Handover handover = lead.handover.value_or(Handover());
  std::vector<Volume> volumes;
  for (auto id = handover.volumes.rbegin(); id != handover.volumes.rend(); ++id) {
    Directory::Change confirm = [&](Volume& each) {
      return each.id != lead.id || each.handover == handover;
    };
    const bool isCurrent = co_await site_.volumes.update(*id, std::move(confirm));
    Volume& volume = *volumes.insert(volumes.begin(), site_.volumes.get(*id));
    followHandover(volume, handover);
    if (!isCurrent) co_return std::vector<Volume>();
  }
  for (const Volume& each : volumes) {
    if (!site_.isHome(each)) throw std::runtime_error("volume " + each.name + " has another home");
  }
  co_return volumes;
}

// Returns whether nothing has happened yet that could not be taken back.
base::Task<bool> Arrivals::isUntouched(std::vector<Volume> volumes, Handover handover) {
  for (const Volume& each : volumes) {
    const std::optional<std::string> exists = co_await site_.workers.inspectVolume(each.name);
    if (exists || each.loss) co_return false;
  }
  co_return std::ranges::none_of(handover.containers, [this](const Follower& each) {
    return site_.orchestrator.healing.successorOf(each.id).has_value();
  });
}

// After a failover, the old home may have synced until now, so the replicas first reject it.
base::Task<std::vector<Volume>> Arrivals::seal(std::vector<Volume> volumes, Handover handover) {
  const std::string store = std::string("store=") + storePath;
  std::vector<Worker> workers;
  std::vector<ReplicaReport> reports;
  for (const Volume& each : volumes) {
    Worker worker = co_await site_.workers.ensure(site_.peers.self(), each.id);
    ReplicaReport report{.committed = {handover.sequence}, .prepared = {}};
    if (handover.cause == Handover::Cause::failover) {
      const Report state = co_await runProgram(
          worker, words("fence", store, "epoch=" + std::to_string(each.epoch)), "state");
      report = replicaReportOf(state);
    }
    workers.push_back(std::move(worker));
    reports.push_back(report);
  }
  const std::vector<ReplicaReport::Commit> commits = decideCommits(reports);
  std::vector<Volume> usable;
  for (size_t i = 0; i < volumes.size(); i++) {
    const Report sealed =
        co_await runProgram(workers[i],
                            words("seal", store, "epoch=" + std::to_string(volumes[i].epoch),
                                  "sequence=" + std::to_string(commits[i].sequence)),
                            "sealed");
    if (sealed["usable"] && !volumes[i].loss) usable.push_back(volumes[i]);
  }
  co_return usable;
}

base::Task<std::string> Arrivals::promote(std::vector<Volume> volumes,
                                          std::vector<std::string> sealed) {
  const Workers::JobWorker worker = co_await renamer(volumes.front().id);
  std::string message;
  for (const Volume& each : volumes) {
    co_await createEngineVolume(site_, each.definition);
    if (std::ranges::contains(sealed, each.id)) {
      const std::string store = co_await site_.workers.pathOfVolume(workerName(each.id));
      const std::string volume = co_await site_.workers.pathOfVolume(each.name);
      const Arguments command = words("promote", "store=" + store, "volume=" + volume,
                                      "epoch=" + std::to_string(each.epoch));
      const Report promoted = co_await runProgram(*worker, command, "promoted");
      if (!promoted["lost"]) continue;
    }
    const Loss loss{lossReason(LossCause::interrupted, site_.peers.nameOf(each.home)),
                    base::unixTime(), true};
    Directory::Change lose = [&](Volume& current) {
      if (current.epoch != each.epoch || current.loss) return false;
      current.loss = loss;
      return true;
    };
    co_await site_.volumes.update(each.id, std::move(lose));
    message = lossMessage(each, loss.reason);
  }
  co_return message;
}

// Replaces each container with its successor, and returns the first error.
base::Task<std::string> Arrivals::bringContainers(std::vector<Follower>& containers,
                                                  Handover::Cause cause) {
  std::string error;
  std::vector<Follower> unstarted;
  for (Follower& each : containers) {
    const auto* entry = site_.context.index.find(each.id).entry;
    const bool wasKnown = entry != nullptr;
    const std::string name = entry ? orchestrator::calledName(*entry) : each.id;
    base::Result<std::string> successor =
        co_await site_.orchestrator.healing.followVolume(each.id, each.ran);
    if (successor.ok()) {
      // A failover can overtake an unfinished move, whose successor is then replaced as well.
      each.id = currentIdOf(site_, std::move(successor.value()));
      const catalog::NodeReply reply =
          co_await site_.context.nodeClient.inspect(catalog::NodeClient::here(), each.id);
      // One that was started just now must not get a second chance if it has failed at once.
      if (!wasKnown ||
          base::text(base::child(base::parseJson(reply.body), "State"), "Status") == "created")
        unstarted.push_back(each);
    } else if (successor.status().code() != 404 && error.empty()) {
      error = "cannot create container " + name + " on its new node: " + successor.why();
    }
  }
  if (!error.empty()) co_return error;
  error = co_await startFollowersOrPostpone(site_, unstarted);
  if (cause != Handover::Cause::move || !error.empty() ||
      std::ranges::none_of(containers, &Follower::ran))
    co_return error;
  co_await base::sleepFor(site_.context.loop, trialTime);
  for (const Follower& each : containers) {
    const catalog::NodeReply reply =
        co_await site_.context.nodeClient.inspect(catalog::NodeClient::here(), each.id);
    const rapidjson::Document json = base::parseJson(reply.body);
    const uint64_t status = base::number(base::child(json, "State"), "ExitCode");
    // A higher status means a signal, as from "docker stop".
    if (each.ran && status != 0 && status < 128)
      error = "container " + std::string(base::text(json, "Name").substr(1)) +
              " exited with status " + std::to_string(status) + " on its new node";
  }
  co_return error;
}

base::Task<> Arrivals::finish(Volume lead, std::vector<Follower> successors) {
  const Handover handover = lead.handover.value_or(Handover());
  Directory::Change end = [&](Volume& each) {
    for (size_t i = 0; i < successors.size(); i++) {
      if (auto policy = each.restarts.extract(handover.containers[i].id))
        each.restarts[successors[i].id] = std::move(policy.mapped());
      if (each.loss) addStopped(*each.loss, {{successors[i].id, handover.containers[i].ran}});
    }
    if (each.handover == handover) each.handover.reset();
    return site_.isHome(each);
  };
  const bool isFailover = handover.cause == Handover::Cause::failover;
  for (auto id = handover.volumes.rbegin(); id != handover.volumes.rend(); ++id) {
    co_await site_.volumes.update(*id, end, catalog::Wait::allNodes);
    site_.reports.emit(
        site_.volumes.get(*id), isFailover ? "failover" : "move",
        {{"from", site_.peers.nameOf(handover.from)}, {"to", site_.peers.nameOf(handover.to)}});
  }
}

}  // namespace storage
