#include "workloads/orchestrator/failover/recovery.h"

#include <chrono>
#include <utility>

#include "cluster/catalog/recovery_step.h"
#include "cluster/wall_clock.h"
#include "labels/decode.h"

namespace orchestrator {
namespace {

using base::milliseconds;
using labels::UnhealthyAction;

// While a container is unhealthy, its state is checked this often.
constexpr milliseconds unhealthyPoll(500);
// Services at a time.
constexpr size_t maxBusy = 4;
// The same container again no sooner than after a pause that doubles, until it was well for long.
constexpr base::Backoff recoveryBackoff(milliseconds(10'000), milliseconds(5 * 60'000));
constexpr milliseconds forgetAfter(10 * 60'000);
// For so long it is waited whether it gets well before the next one of its service.
constexpr milliseconds outcomeWithin(2 * 60'000);
// By then every node that is up has made its event of a step.
constexpr milliseconds stepsKeptFor(30'000);

labels::Policy policyIn(const catalog::LabelList& labels) {
  return labels::decode(labels::Labels(labels.begin(), labels.end())).policy;
}

// One that is of none is alone.
std::string serviceOf(const catalog::ContainerIndex::Entry& container) {
  const catalog::LabelList& labels = container.second.labels;
  std::string service =
      labels::identityOf(labels::Labels(labels.begin(), labels.end())).fullService();
  return service.empty() ? container.first : service;
}

}  // namespace

Recovery::Recovery(Parts parts)
    : parts_(parts),
      controller_(parts_,
                  {.name = "recovery",
                   .runsOn = catalog::RunsOn::leader,
                   .delay = unhealthyPoll / 2,
                   .grace = unhealthyPoll},
                  [this] { reconcile(); }) {
  parts_.feed.on(catalog::containerKind, {[this](const auto& record) {
                   if (record.value.health == "unhealthy") controller_.wake();
                 }});
}

void Recovery::reconcile() {
  base::Time now = parts_.loop.now();
  std::erase_if(past_,
                [&](const auto& each) { return now >= each.second.retryAt() + forgetAfter; });
  std::erase_if(heldBack_, [this](const std::string& each) {
    const Entry* entry = parts_.index.find(each).entry;
    return !entry || entry->second.health != "unhealthy";
  });
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    if (!node.up) continue;
    for (const auto& [id, container] : parts_.index.of(node.id)) {
      if (container->second.health != "unhealthy" || !container->second.running) continue;
      controller_.wakeAfter(unhealthyPoll);
      if (busy_.size() < maxBusy) consider(*container);
    }
  }
}

void Recovery::consider(const Entry& container) {
  labels::Policy policy = policyIn(container.second.labels);
  auto past = past_.find(calledName(container));
  bool isTooSoon = past != past_.end() && parts_.loop.now() < past->second.retryAt();
  if (policy.unhealthyAction == UnhealthyAction::none || policy.isTask || isTooSoon) return;
  std::string service = serviceOf(container);
  if (busy_.contains(service)) return;
  if (size_t healthy = healthyOf(service); healthy < policy.healthQuorum) {
    if (heldBack_.insert(container.first).second)
      tell(container.first, "wait",
           "its service has " + std::to_string(healthy) + " healthy containers and needs " +
               std::to_string(policy.healthQuorum));
    return;
  }
  busy_.insert(service);
  bool isToMove = policy.unhealthyAction == UnhealthyAction::recreate;
  controller_.spawn(recover(container.first, std::move(service), isToMove));
}

size_t Recovery::healthyOf(const std::string& service) const {
  size_t healthy = 0;
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    if (!node.up) continue;
    for (const auto& [id, container] : parts_.index.of(node.id))
      healthy += container->second.health == "healthy" && serviceOf(*container) == service;
  }
  return healthy;
}

base::Task<> Recovery::recover(std::string container, std::string service, bool isToMove) {
  struct Busy {
    std::set<std::string>& all;
    const std::string& service;
    ~Busy() { all.erase(service); }
  } busy{busy_, service};
  const Entry* entry = parts_.index.find(container).entry;
  if (!entry) co_return;
  past_.try_emplace(calledName(*entry), recoveryBackoff).first->second.fail(parts_.loop.now());
  std::string reason = "it is unhealthy";
  if (isToMove) {
    std::shared_ptr<void> turn = co_await parts_.relocation.turn();
    tell(container, "recreate", reason);
    entry = parts_.index.find(container).entry;
    if (!entry) co_return;
    std::string stays = parts_.relocation.heldBack(*entry);
    if (stays.empty()) {
      Unit alone{container};
      Relocation::Moved moved = co_await parts_.relocation.moveAway(std::move(alone), reason);
      if (!moved.newId.empty()) co_return;
      stays = std::move(moved.failed);
    }
    reason += " and cannot be recreated elsewhere: " + stays;
  }
  tell(container, "restart", std::move(reason));
  base::Status done = co_await restart(container);
  if (done.ok()) {
    co_await awaitOutcome(container);
  } else {
    tell(container, "failed", done.why());
  }
}

void Recovery::tell(const std::string& container, std::string action, std::string reason) {
  const Entry* entry = parts_.index.find(container).entry;
  if (!entry) return;
  parts_.log.line(action == "failed" ? base::Level::warn : base::Level::info,
                  "recovery of an unhealthy container",
                  {{"container", container},
                   {"name", calledName(*entry)},
                   {"action", action},
                   {"reason", reason}});
  const std::chrono::nanoseconds now = cluster::instantNow().time_since_epoch();
  const catalog::RecoveryStep step{container, std::move(action), std::move(reason),
                                   static_cast<uint64_t>(now.count())};
  std::string key = std::string(catalog::recoveryKind.prefix) + std::to_string(++steps_);
  // It may quote the container's spec, so it is as confidential.
  parts_.records.put(key, catalog::encode(step), true);
  controller_.spawn(retractLater(std::move(key)));
}

base::Task<> Recovery::retractLater(std::string key) {
  co_await base::sleepFor(parts_.loop, stepsKeptFor);
  parts_.records.erase(key);
}

base::Task<base::Status> Recovery::restart(const std::string& container) {
  const Entry* entry = parts_.index.find(container).entry;
  std::optional<cluster::Node> node;
  if (entry) node = parts_.locator.node(entry->second.owner);
  if (!node || !node->up) co_return base::Status::failed("its node is down");
  base::HttpCall call = catalog::changeCall("POST", "/containers/" + container + "/restart", {},
                                            catalog::stopTimeout);
  std::string object = container;
  catalog::NodeReply reply = co_await parts_.nodeClient.change(
      std::move(*node), std::move(call), docker::Effect::stop, std::move(object));
  co_return reply.outcome();
}

// Its record tells that it starts, and then how that went.
base::Task<> Recovery::awaitOutcome(const std::string& container) {
  base::Time until = parts_.loop.now() + outcomeWithin;
  bool hasStarted = false;
  while (parts_.loop.now() < until) {
    const Entry* entry = parts_.index.find(container).entry;
    if (!entry || entry->second.health == "healthy") co_return;
    bool isIll = entry->second.health == "unhealthy";
    if (hasStarted && isIll) co_return;
    hasStarted = hasStarted || !isIll;
    co_await base::sleepFor(parts_.loop, unhealthyPoll);
  }
}

}  // namespace orchestrator
