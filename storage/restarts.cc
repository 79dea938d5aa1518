#include "storage/restarts.h"

#include <filesystem>
#include <fstream>

#include "cluster/catalog/container_spec.h"
#include "docker/engine_event.h"
#include "storage/worker/markers.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/volumes/volume_conflicts.h"

namespace storage {
namespace {

// As in the engine, a container that has run this long restarts without the accumulated delay.
constexpr std::chrono::seconds ranWellAfter(10);

std::string currentBootId() {
  std::string id;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> id;
  return id.empty() ? "unknown" : id;
}

bool isRestarting(std::string_view policy) {
  return !policy.empty() && policy != "no";
}

std::string nameOfPolicy(const std::string& json) {
  return std::string(base::text(base::parseJson(json), "Name"));
}

// A stop for a move or a restore is not the user's.
bool isHeldByOperation(const Site& site, const std::string& container) {
  const auto* entry = site.context.index.find(container).entry;
  return entry && std::ranges::any_of(entry->second.volumes, [&](const std::string& name) {
           const Volume* volume = site.volumes.named(name);
           return volume && site.volumes.isHeld(*volume);
         });
}

}  // namespace

const std::string* keptRestartPolicy(const Directory& volumes,
                                     const catalog::ContainerIndex::Entry& container) {
  for (const std::string& name : container.second.volumes) {
    const Volume* volume = volumes.named(name);
    if (volume && volume->restarts.contains(container.first))
      return &volume->restarts.at(container.first);
  }
  return nullptr;
}

Restarts::Restarts(Site& site)
    : site_(site),
      chores_(site.context, controller_),
      controller_(
          site.context,
          {.name = "storage-restarts",
           .delay = milliseconds(100),
           .resync = std::chrono::minutes(5)},
          [this] { reconcile(); }, [this] { chores_.clear(); }),
      afterLeaving_(site.context,
                    {.name = "storage-leave",
                     .runsOn = catalog::RunsOn::everyHost,
                     .resync = std::chrono::hours(1),
                     .wakesOnNodes = false},
                    [this] { return giveAllBack(); }) {
  site.volumes.onChange([this] {
    rememberKept();
    controller_.wake();
  });
  auto wake = [this](const cluster::NodeId& owner, const auto&...) {
    if (owner != site_.context.nodes.self() || site_.volumes.all().empty()) return;
    // After a reboot, a failover can begin before the controller has run.
    publishWanted();
    controller_.wake();
  };
  site.context.feed.on(catalog::containerKind,
                       {[wake](const auto& record) { wake(record.owner); }, wake});
  site.context.state.listen({nullptr, [this](std::string_view json) { handleEvent(json); },
                             [this] {
                               stopping_.clear();
                               for (auto& [id, hasRestarted] : stopped_) hasRestarted = true;
                               finished_.clear();
                             }});
}

void Restarts::reconcile() {
  const cluster::NodeId self = site_.context.nodes.self();
  const std::optional<cluster::Node> node = site_.peers.find(site_.peers.self());
  if (!node || !node->complete) return;
  auto isGone = [this](const std::string& id) { return !site_.context.index.find(id).entry; };
  std::erase_if(attempts_, [&](const auto& each) { return isGone(each.first); });
  std::erase_if(finished_, isGone);
  publishWanted();
  std::erase_if(stopped_, [&](const auto& each) { return isGone(each.first); });
  for (const auto& [id, volume] : site_.volumes.all()) {
    if (!site_.isHome(volume) || site_.volumes.handoverOf(volume) || volume.loss) continue;
    for (const auto& [container, policy] : volume.restarts) {
      // A container that is gone with the engine's disk may come back with it.
      if (isGone(container) && !site_.workers.isChecked(id)) continue;
      if (isGone(container) || !volume.policy.failsOver()) {
        chores_.run("restart policy of " + container, giveBack(id, container, policy));
      } else {
        supervise(volume, container);
      }
    }
    if (!volume.policy.failsOver()) continue;
    for (const auto* user : volumes::usersOn(site_.context.index, self, volume.name)) {
      const cluster::Record* spec =
          site_.context.records.find(self, catalog::specRecordOf(user->first));
      if (!spec) controller_.wakeAfter(std::chrono::seconds(1));
      if (spec && !orchestrator::isTask(user->second.labels) &&
          isRestarting(docker::CreateRequest(spec->value).restartPolicy()))
        chores_.run("restart policy of " + user->first, withhold(id, user->first));
    }
  }
}

base::Task<> Restarts::withhold(std::string volumeId, std::string container) {
  const catalog::NodeReply reply =
      co_await site_.context.nodeClient.inspect(catalog::NodeClient::here(), container);
  const rapidjson::Document json = base::parseJson(reply.body);
  const rapidjson::Value& policy = base::child(base::child(json, "HostConfig"), "RestartPolicy");
  if (isRestarting(base::text(policy, "Name"))) {
    const auto* entry = site_.context.index.find(container).entry;
    for (const auto& [id, volume] : site_.volumes.all()) {
      if (entry && site_.isHome(volume) && volume.restarts.contains(container)) volumeId = id;
    }
    if (base::text(base::child(json, "State"), "Status") == "exited")
      stopped_.emplace(container, false);
    Directory::Change keep = [&](Volume& each) {
      each.restarts[container] = base::JsonWriter().value(policy).text();
      return true;
    };
    co_await site_.volumes.update(volumeId, std::move(keep), catalog::Wait::allNodes);
    co_await save();
    co_await setEnginePolicy(container, R"({"Name":"no"})");
  }
  co_await base::sleepFor(site_.context.loop, std::chrono::seconds(1));  // for its new spec
}

base::Task<> Restarts::giveBack(std::string volumeId, std::string container, std::string policy) {
  co_await setEnginePolicy(container, std::move(policy));
  Directory::Change drop = [&](Volume& each) {
    return !each.handover && each.restarts.erase(container) > 0;
  };
  co_await site_.volumes.update(std::move(volumeId), std::move(drop));
}

void Restarts::rememberKept() {
  kept_.clear();
  for (const auto& [id, volume] : site_.volumes.all()) {
    if (site_.isHome(volume)) kept_.insert(volume.restarts.begin(), volume.restarts.end());
  }
}

// The file has a container's ID and its policy on each line.
base::Task<> Restarts::giveAllBack() {
  const std::string path = site_.directory + "/restart-policies";
  if (!site_.context.nodes.clustered() && !kept_.empty()) {
    std::string text;
    for (const auto& [container, policy] : kept_)
      text.append(container).append(" ").append(policy).append("\n");
    co_await writeMarker(site_.context.loop, path, std::move(text));
    kept_.clear();
  }
  std::ifstream file(path);
  if (!file) co_return;
  for (std::string container, policy; file >> container && std::getline(file, policy);)
    co_await setEnginePolicy(container, policy);
  std::filesystem::remove(path);
}

base::Task<> Restarts::setEnginePolicy(std::string container, std::string policy) {
  base::HttpCall call = catalog::changeCall("POST", "/containers/" + container + "/update",
                                            R"({"RestartPolicy":)" + policy + "}");
  cluster::Node here = catalog::NodeClient::here();
  if (site_.context.nodes.clustered()) here.name = site_.peers.nameOf(site_.peers.self());
  const catalog::NodeReply reply = co_await site_.context.nodeClient.change(
      std::move(here), std::move(call), docker::Effect::container, container);
  if (reply.status != 404) requireDone(reply, "change a restart policy");
}

bool Restarts::isWanted(const std::string& container, const std::string& policy) const {
  const auto stop = stopped_.find(container);
  return stop == stopped_.end() || (stop->second && nameOfPolicy(policy) == "always");
}

// Whether "on-failure" restarts a container depends on how it has ended, so it has no record.
void Restarts::publishWanted() {
  if (!std::exchange(isLoaded_, true)) load();
  std::set<std::string> wanted, stale;
  for (const auto& [id, volume] : site_.volumes.all()) {
    for (const auto& [container, policy] : volume.restarts) {
      const auto* entry = site_.context.index.find(container).entry;
      if (site_.isHome(volume) && entry && entry->second.owner == site_.context.nodes.self() &&
          entry->second.state != "created" && nameOfPolicy(policy) != "on-failure" &&
          isWanted(container, policy))
        wanted.insert(std::string(wantedRecords) + container);
    }
  }
  site_.context.records.eachOfOurs(wantedRecords, [&](const std::string& key, const auto&) {
    if (wanted.erase(key) == 0) stale.insert(key);
  });
  for (const std::string& key : stale) site_.context.records.erase(key);
  for (const std::string& key : wanted) site_.context.records.put(key, "true");
}

void Restarts::supervise(const Volume& volume, const std::string& container) {
  const std::string& policy = volume.restarts.at(container);
  Attempts& attempts = attempts_[container];
  if (site_.context.index.find(container).entry->second.state != "exited" ||
      !isWanted(container, policy) || stopping_.contains(container) ||
      finished_.contains(container) || volume.restore || !site_.context.leadership.hasQuorum() ||
      chores_.isRunning("restart of " + container)) {
    attempts.isWaiting = false;
    return;
  }
  const base::Time now = site_.context.loop.now();
  if (!std::exchange(attempts.isWaiting, true)) {
    if (now >= attempts.startedAt + ranWellAfter) attempts.backoff.reset();
    attempts.backoff.fail(now);
  }
  if (now < attempts.backoff.retryAt()) return controller_.wakeAt(attempts.backoff.retryAt());
  attempts.isWaiting = false;
  attempts.startedAt = now;
  chores_.run("restart of " + container, restart(container, policy));
}

base::Task<> Restarts::restart(std::string container, std::string policy) {
  const cluster::Node here = site_.peers.reachable(site_.peers.self());
  const catalog::NodeReply reply = co_await site_.context.nodeClient.inspect(here, container);
  const rapidjson::Document json = base::parseJson(reply.body), rule = base::parseJson(policy);
  const rapidjson::Value& state = base::child(json, "State");
  if (base::text(state, "Status") != "exited" || stopping_.contains(container)) co_return;
  const uint64_t limit = base::number(rule, "MaximumRetryCount");
  if (base::text(rule, "Name") == "on-failure" &&
      (base::isZero(state, "ExitCode") || (limit > 0 && attempts_[container].count >= limit))) {
    finished_.insert(container);
    co_return;
  }
  attempts_[container].count++;
  const catalog::NodeReply started = co_await site_.context.nodeClient.start(here, container);
  requireDone(started, "restart a container");
}

void Restarts::handleEvent(std::string_view json) {
  if (attempts_.empty() && stopped_.empty()) return;
  const docker::EventHead event = docker::readEventHead(json);
  // After a restart of droverd, an operation may start a container that is not supervised yet.
  if (event.type != "container" ||
      !(attempts_.contains(event.actor) || stopped_.contains(event.actor)))
    return;
  if (event.action == "update") controller_.wakeAfter(std::chrono::seconds(1));
  if (event.action == "start") {
    stopping_.erase(event.actor);
    finished_.erase(event.actor);
    if (stopped_.erase(event.actor) > 0) controller_.spawn(save());
    controller_.wake();
  }
  // A node without a quorum stops them itself.
  const bool isStop = event.action == "stop" ||
                      (event.action == "kill" &&
                       (json.contains(R"("signal":"9")") || json.contains(R"("signal":"15")")));
  if (isStop && site_.context.leadership.hasQuorum() && !isHeldByOperation(site_, event.actor) &&
      stopping_.insert(event.actor).second)
    controller_.spawn(confirmStop(event.actor));
}

// An engine that is shutting down accepts no new connection.
base::Task<> Restarts::confirmStop(std::string container) {
  const catalog::NodeReply reply = co_await site_.context.nodeClient.call(
      catalog::NodeClient::here(), catalog::changeCall("GET", "/_ping", "", catalog::askTimeout));
  if (!reply.done || stopping_.erase(container) == 0) co_return;
  stopped_[container] = false;
  publishWanted();
  co_await save();
}

// The file has the boot ID, and then the IDs of the stopped containers.
void Restarts::load() {
  std::ifstream file(site_.directory + "/user-stops");
  std::string boot;
  file >> boot;
  for (std::string id; file >> id;) stopped_.emplace(id, boot != currentBootId());
}

base::Task<> Restarts::save() {
  const base::KeyedLock::Guard lock = co_await site_.locks.acquire("status", "user-stops");
  std::string text = currentBootId() + "\n";
  for (const auto& [id, hasRestarted] : stopped_) text += id + "\n";
  co_await writeMarker(site_.context.loop, site_.directory + "/user-stops", std::move(text));
}

}  // namespace storage
