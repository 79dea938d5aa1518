#include "workloads/rollouts/rollouts.h"

#include <algorithm>

#include "base/wall_clock.h"
#include "cluster/catalog/retiring_name.h"
#include "docker/short_id.h"
#include "labels/update_labels.h"
#include "workloads/orchestrator/move/revival.h"
#include "workloads/rollouts/copied_files.h"

namespace rollouts {
namespace {

constexpr const char* rolloutRoute = "/drover/v1/rollouts";
constexpr const char* observeRoute = "/drover/v1/rollouts/observe";
constexpr std::chrono::seconds observeTimeout(30);
constexpr std::chrono::hours outcomesKeptFor(1);
constexpr base::milliseconds checkEvery(200), checkFailedEvery(2'000);
// The container's own deadline ends the wait earlier.
constexpr std::chrono::hours longestRollout(24);

void requireDone(const catalog::NodeReply& reply, const std::string& action) {
  if (!reply.done) throw base::ApiError(500, "cannot " + action + ": " + reply.why());
}

bool isInRollout(std::string_view id, const catalog::ContainerFacts& facts) {
  return catalog::isRetiring(id, facts) || facts.hasStartingName;
}

bool isInSlot(const catalog::ContainerFacts& facts, const labels::Identity& identity) {
  const std::string* service = catalog::findLabel(facts.labels, "com.docker.compose.service");
  if (!service || *service != identity.service) return false;
  const labels::Labels own = catalog::labelMapOf(facts);
  return labels::isComposeReplica(own) && labels::identityOf(own) == identity;
}

}  // namespace

Rollouts::Rollouts(catalog::Context& c, ingress::Module& ingress,
                   orchestrator::Module& orchestrator, Notify notify)
    : c_(c),
      ingress_(ingress),
      orchestrator_(orchestrator),
      notify_(std::move(notify)),
      locks_(c.loop),
      controller_(
          c, {.name = "rollouts", .wakesOnNodes = false}, [this] { reconcile(); },
          [this] {
            driven_.clear();
            failures_.clear();
          }) {
  c.feed.on(catalog::containerKind, {[this](const auto& record) {
              if (isInRollout(record.name, record.value)) controller_.wake();
            }});
  // Nodes of wire version 3 send two of the steps to paths of their own.
  for (const char* route :
       {rolloutRoute, "/drover/v1/rollouts/start", "/drover/v1/rollouts/cancel"})
    c.routes.addForNodes("POST", route,
                         [this](const auto& request) { return servePeer(request.body); });
  c.routes.addForNodes("POST", observeRoute,
                       [this](const auto& request) { return observeForPeer(request.body); });
  c.warnings.emplace_back([this] {
    std::vector<std::string> warnings;
    for (const cluster::Node& node : c_.nodes.nodes()) {
      for (const auto& [id, entry] : c_.index.of(node.id)) {
        if (!catalog::isRetiring(id, entry->second)) continue;
        const auto failure = failures_.find(entry->first);
        warnings.push_back(failure != failures_.end()
                               ? failure->second.text
                               : "container " + entry->second.names.front() + " on node " +
                                     node.name + " stays until its successor is ready");
      }
    }
    return warnings;
  });
}

bool Rollouts::concerns(const catalog::ContainerIndex::Entry& container) const {
  const labels::Labels own = catalog::labelMapOf(container.second);
  if (!labels::isComposeReplica(own)) return false;
  if (labels::asksToStartFirst(own)) return true;
  const labels::Identity identity = labels::identityOf(own);
  return std::ranges::any_of(c_.index.of(container.second.owner), [&](const auto& each) {
    const catalog::ContainerFacts& facts = each.second->second;
    return (catalog::isRetiring(each.first, facts) ||
            catalog::findLabel(facts.labels, labels::updateOrderLabel)) &&
           isInSlot(facts, identity);
  });
}

base::Task<> Rollouts::noteUpload(labels::Labels own) {
  if (own.contains(labels::imageWatchLabel) && labels::isComposeReplica(own))
    co_await recordCopiedFiles(c_.store, std::move(own));
}

base::Task<bool> Rollouts::defer(cluster::Node node, std::string container, Request request) {
  return ask(std::move(node), {request == Request::stop ? "stop" : "remove", std::move(container)});
}

base::Task<> Rollouts::prepareStart(cluster::Node node, std::string container) {
  Step step{"start", std::move(container)};
  co_await ask(std::move(node), std::move(step));
}

base::Task<> Rollouts::awaitSwitch(cluster::Node node, std::string container) {
  Step step{"switch", std::move(container)};
  co_await ask(std::move(node), std::move(step));
}

base::Task<Predecessor> Rollouts::observe(cluster::Node node, std::string container) {
  if (node.self) co_return co_await observePredecessor(c_, std::move(container));
  const Predecessor unobserved{std::move(container)};
  const catalog::NodeReply reply = co_await catalog::postToPeer(
      c_.causality, node, observeRoute, base::encodeJson(unobserved), observeTimeout);
  if (!reply.done) throw base::ApiError(503, "cannot check the container's ports: " + reply.why());
  co_return base::decodeJson<Predecessor>(base::parseJson(reply.body));
}

base::Task<std::string> Rollouts::observeForPeer(std::string body) {
  const std::string container = base::decodeJson<Predecessor>(base::parseJson(body)).id;
  const Predecessor observed = co_await observePredecessor(c_, container);
  co_return base::encodeJson(observed);
}

base::Task<> Rollouts::awaitReady(cluster::Node node, std::string container,
                                  Predecessor predecessor) {
  Step step{"ready", std::move(container), std::move(predecessor)};
  co_await ask(std::move(node), std::move(step));
}

base::Task<> Rollouts::cancelUpdate(cluster::Node node, std::string container) {
  Step step{"cancel", std::move(container)};
  co_await ask(std::move(node), std::move(step));
}

base::Task<bool> Rollouts::ask(cluster::Node node, Step step) {
  if (node.self) co_return co_await serve(std::move(step));
  const catalog::NodeReply reply = co_await catalog::postToPeer(
      c_.causality, std::move(node), rolloutRoute, base::encodeJson(step), longestRollout);
  if (!reply.done) catalog::refusalOf(reply).throwIfFailed();
  co_return base::isTrue(base::parseJson(reply.body), "Deferred");
}

base::Task<std::string> Rollouts::servePeer(std::string body) {
  const bool isDeferred = co_await serve(base::decodeJson<Step>(base::parseJson(body)));
  co_return base::JsonWriter().object().member("Deferred", isDeferred).endObject().text();
}

base::Task<bool> Rollouts::serve(Step step) {
  if (step.name == "stop" || step.name == "remove") {
    const Request request = step.name == "stop" ? Request::stop : Request::remove;
    co_return co_await deferHere(step.container, request);
  }
  if (step.name == "cancel") {
    co_await cancelHere(step.container);
    co_return false;
  }
  if (step.name == "start") {
    co_await prepareHere(step.container);
    co_return false;
  }
  if (step.name == "switch") {
    co_await switchHere(step.container);
    co_return false;
  }
  for (;;) {
    const Readiness readiness = co_await checkUpdate(step);
    if (readiness.state == Readiness::State::ready) co_return false;
    if (readiness.state == Readiness::State::failed) throw base::ApiError(500, readiness.why);
    co_await base::sleepFor(c_.loop, checkEvery);
  }
}

// The slot of a container that does not exist is empty.
base::Task<Rollouts::LockedSlot> Rollouts::lockSlot(std::string container) {
  const cluster::Node here = catalog::NodeClient::here();
  const catalog::NodeReply found = co_await c_.nodeClient.inspect(here, container);
  LockedSlot slot;
  if (found.status == 404) co_return slot;
  requireDone(found, "inspect container " + container);
  const auto given = base::textMap(base::child(base::parseJson(found.body), "Config"), "Labels");
  const labels::Labels own(given.begin(), given.end());
  const std::string query = slotQuery(own);
  slot.identity = labels::identityOf(own);
  slot.lock = co_await locks_.acquire("slot", query);
  const catalog::NodeReply listed = co_await c_.nodeClient.get(here, "/containers/json?" + query);
  requireDone(listed, "list containers");
  slot.members = readSlot(listed.body);
  co_return slot;
}

base::Task<bool> Rollouts::deferHere(std::string container, Request request) {
  const int64_t now = base::unixTime();  // a switch may hold the lock for long
  const LockedSlot slot = co_await lockSlot(container);
  const Effect effect = effectOf(request, slot.members, container, now);
  startedAlone_.erase(container);
  if (effect == Effect::endsSlot) co_await endRetiring(slot.members, request);
  if (effect != Effect::deferred || request == Request::stop) co_return effect == Effect::deferred;
  const std::string name =
      catalog::retiringName(findMember(slot.members, container)->name, container);
  const base::Status renamed = co_await orchestrator_.renames.renameLocal(container, name, "");
  renamed.throwIfFailed();
  co_await c_.publisher.published();
  co_return true;
}

base::Task<> Rollouts::prepareHere(std::string container) {
  const LockedSlot slot = co_await lockSlot(container);
  const SlotMember* retiring = retiringIn(slot.members);
  const SlotMember* own = findMember(slot.members, container);
  if (retiring && retiring->isRunning() && own && own == successorIn(slot.members))
    co_await hideName(*own, true);
}

// The cluster knows the container by its name all the time, so the name needs no claim.
base::Task<> Rollouts::hideName(const SlotMember& member, bool hides) {
  if (member.hasStartingName == hides) co_return;
  std::string name = hides ? catalog::startingName(member.name, member.id) : member.name;
  const catalog::NodeReply renamed =
      co_await c_.nodeClient.rename(catalog::NodeClient::here(), member.id, std::move(name));
  if (renamed.status != 404) requireDone(renamed, "rename container " + member.name);
  co_await c_.publisher.published();
}

base::Task<> Rollouts::switchHere(std::string container) {
  using enum Readiness::State;
  const base::ScopeGuard forget([this, container] { startedAlone_.erase(container); });
  LockedSlot slot = co_await lockSlot(container);
  const SlotMember* retiring = retiringIn(slot.members);
  if (retiring && !retiring->isRunning()) startedAlone_.insert(container);
  slot = {};
  Readiness readiness = co_await advance(container);
  while (readiness.state == pending) {
    co_await base::sleepFor(c_.loop, checkEvery);
    readiness = co_await advance(container);
  }
  slot = co_await lockSlot(container);
  if (slot.members.empty())
    throw base::ApiError(500, "container " + std::string(docker::shortId(container)) +
                                  " was removed before it was ready");
  if (readiness.state == ready) co_return;
  retiring = retiringIn(slot.members);
  const SlotMember* successor = findMember(slot.members, container);
  if (retiring && successor && startedAlone_.contains(container)) {
    const catalog::NodeReply started =
        co_await c_.nodeClient.start(catalog::NodeClient::here(), retiring->id);
    requireDone(started, "start container " + retiring->name);
    SlotMember running = *retiring;
    running.state = "running";
    readiness = co_await giveUp(running, *successor, failures_[running.id].cause);
  }
  throw base::ApiError(500, readiness.why);
}

Rollouts::Outcome Rollouts::decide(const std::string& successor, Outcome proposed) {
  const base::Time now = c_.loop.now();
  std::erase_if(outcomes_, [now](const auto& each) { return now > each.second.second; });
  return outcomes_.try_emplace(successor, proposed, now + outcomesKeptFor).first->second.first;
}

base::Task<> Rollouts::cancelHere(std::string container) {
  const LockedSlot slot = co_await lockSlot(container);
  const SlotMember* successor = updateOf(slot.members, container);
  if (!successor) co_return;
  if (decide(successor->id, Outcome::canceled) == Outcome::takesOver)
    throw base::ApiError(409, "container " + std::string(docker::shortId(container)) +
                                  " is just being replaced with a new image; repeat the command");
  const cluster::Node here = catalog::NodeClient::here();
  catalog::NodeReply reply = co_await c_.nodeClient.stop(here, successor->id);
  if (reply.status != 404) requireDone(reply, "stop container " + successor->name);
  const base::Status restored =
      co_await orchestrator::restoreRevival(c_.nodeClient, here, container, successor->id);
  restored.throwIfFailed();
  reply = co_await c_.nodeClient.remove(here, successor->id);
  requireDone(reply, "remove container " + successor->name);
  orchestrator_.names.removed(c_.nodes.self(), successor->id, {successor->name});
  co_await c_.publisher.published();
}

base::Task<Readiness> Rollouts::checkUpdate(Step step) {
  const Readiness readiness =
      co_await checkReadiness(c_, ingress_.balancer, step.container, step.predecessor);
  if (readiness.state == Readiness::State::ready) decide(step.container, Outcome::takesOver);
  const auto known = outcomes_.find(step.container);
  if (known == outcomes_.end() || known->second.first != Outcome::canceled) co_return readiness;
  // The caller would kill a successor that is still stopping.
  [[maybe_unused]] const LockedSlot stopped = co_await lockSlot(step.container);
  throw base::ApiError(orchestrator::updateInterrupted, "a client has acted on the container");
}

// The successor has the anonymous volumes.
base::Task<> Rollouts::endRetiring(const Slot& slot, Request request) {
  const cluster::Node here = catalog::NodeClient::here();
  for (const SlotMember& each : slot) {
    if (!each.formerName) continue;
    catalog::NodeReply reply = co_await c_.nodeClient.stop(here, each.id);
    if (reply.status != 404) requireDone(reply, "stop container " + each.name);
    if (request == Request::stop) continue;
    reply = co_await c_.nodeClient.remove(here, each.id);
    requireDone(reply, "remove container " + each.name);
    orchestrator_.names.removed(c_.nodes.self(), each.id, {each.name});
    failures_.erase(each.id);
  }
}

void Rollouts::reconcile() {
  for (const auto& [id, entry] : c_.index.of(c_.nodes.self())) {
    if (isInRollout(id, entry->second) && driven_.insert(entry->first).second)
      controller_.spawn(drive(entry->first));
  }
}

base::Task<> Rollouts::drive(std::string retiring) {
  Readiness readiness;
  std::string lastError;
  while (readiness.state != Readiness::State::ready) {
    const bool hasFailed = readiness.state == Readiness::State::failed;
    const base::milliseconds pause = hasFailed ? checkFailedEvery : checkEvery;
    co_await base::sleepFor(c_.loop, pause);
    try {
      readiness = co_await advance(retiring);
    } catch (const std::exception& error) {
      readiness = {Readiness::State::failed};
      if (std::exchange(lastError, error.what()) != lastError)
        c_.log.warn("failed to continue a rollout, retrying",
                    {{"container", retiring}, {"reason", lastError}});
    }
  }
  failures_.erase(retiring);
  driven_.erase(retiring);
}

base::Task<Readiness> Rollouts::advance(std::string container) {
  using enum Readiness::State;
  const LockedSlot slot = co_await lockSlot(std::move(container));
  const SlotMember* retiring = retiringIn(slot.members);
  const SlotMember* successor = successorIn(slot.members);
  if (!retiring && successor) co_await hideName(*successor, false);
  if (!retiring) co_return Readiness{ready};
  if (!successor) co_return co_await settleOrphan(*retiring, slot.identity);

  const Predecessor predecessor{retiring->id};
  Readiness readiness = co_await checkReadiness(c_, ingress_.balancer, successor->id, predecessor);
  if (readiness.state == pending) failures_.erase(retiring->id);
  // Another client than Compose, or the engine, may have started it.
  if (readiness.state == pending && successor->isRunning() && retiring->isRunning())
    co_await hideName(*successor, true);
  if (readiness.state == ready) {
    co_await hideName(*successor, false);
    // Every node must know where the successor is reached before the old container is withdrawn.
    co_await ingress_.containerPorts.settled();
    co_await ingress_.withdrawal.tellAll();
    co_await endRetiring(slot.members, Request::remove);
    c_.log.info("container replaced", {{"container", successor->id}, {"name", successor->name}});
  }
  if (readiness.state != failed) co_return readiness;
  readiness = co_await giveUp(*retiring, *successor, readiness.why);
  co_await hideName(*successor, false);
  co_return readiness;
}

// Compose sends no start for a running container, so the next `up` would report success.
base::Task<Readiness> Rollouts::giveUp(const SlotMember& retiring, const SlotMember& successor,
                                       std::string cause) {
  const Failure earlier = failures_[retiring.id];
  const bool isKnown = earlier.successor == successor.id;
  const bool isActive = successor.isRunning() || successor.state == "restarting";
  if (isKnown && earlier.wasStopped && !isActive)
    co_return Readiness{Readiness::State::failed, earlier.text};
  const std::string why = "container " + successor.name + " " + cause + ", so the previous one " +
                          (retiring.isRunning() ? "keeps serving" : "stays") + " as " +
                          retiring.name + "; see \"docker logs " + successor.name + "\"";
  const bool stops = isActive && retiring.isRunning();
  failures_[retiring.id] = {successor.id, cause, why, stops};
  if (!isKnown) {
    c_.log.warn("a rollout has failed", {{"container", successor.id}, {"reason", why}});
    notify_("deploy-failed", why);
  }
  if (stops) {
    const catalog::NodeReply stopped =
        co_await c_.nodeClient.stop(catalog::NodeClient::here(), successor.id);
    requireDone(stopped, "stop container " + successor.name);
  }
  co_return Readiness{Readiness::State::failed, why};
}

// The successor was moved or rescheduled, or else removed by another client than Compose.
base::Task<Readiness> Rollouts::settleOrphan(const SlotMember& retiring,
                                             const labels::Identity& identity) {
  bool existsElsewhere = false, servesElsewhere = false;
  for (const cluster::Node& node : c_.nodes.nodes()) {
    for (const auto& [id, entry] : c_.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      if (node.self || !isInSlot(facts, identity)) continue;
      existsElsewhere = true;
      servesElsewhere =
          servesElsewhere || (node.up && facts.state == "running" && facts.restarts == 0 &&
                              (facts.health.empty() || facts.health == "healthy"));
    }
  }
  if (servesElsewhere) {
    const Slot alone{retiring};
    co_await endRetiring(alone, Request::remove);
  } else if (existsElsewhere) {
    co_return Readiness{Readiness::State::failed, "its successor on another node is not ready"};
  } else {
    const base::Status renamed =
        co_await orchestrator_.renames.renameLocal(retiring.id, *retiring.formerName, "");
    renamed.throwIfFailed();
    c_.log.info("container has its name again, because its successor was removed",
                {{"container", retiring.id}, {"name", *retiring.formerName}});
  }
  co_return Readiness{Readiness::State::ready};
}

}  // namespace rollouts
