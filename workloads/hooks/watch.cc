#include "workloads/hooks/watch.h"

#include <sys/statvfs.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <utility>

#include "base/json.h"
#include "base/wall_clock.h"
#include "workloads/orchestrator/model/healed.h"
#include "workloads/orchestrator/move/relocation.h"

namespace hooks {
namespace {

constexpr base::milliseconds nodeHookDelay(500), diskEvery(10'000), heartbeatEvery(60'000);
// Shares of the disk that are used.
constexpr double full = 0.9, roomAgain = 0.85;

// Of the disk that has it; 0 if that cannot be told.
double usedShare(const std::string& directory) {
  struct statvfs disk {};
  if (::statvfs(directory.c_str(), &disk) != 0 || disk.f_blocks == 0) return 0;
  return 1 - static_cast<double>(disk.f_bavail) / static_cast<double>(disk.f_blocks);
}

// Whether a signal, by its number, is one after which servers go on.
bool isHarmless(std::string_view signal) {
  for (int each : {SIGHUP, SIGUSR1, SIGUSR2, SIGSTOP, SIGCONT}) {
    if (signal == std::to_string(each)) return true;
  }
  return false;
}

}  // namespace

Watch::Watch(Parts parts)
    : parts_(std::move(parts)),
      nodeWatch_(
          parts_, {.name = "node-notifications", .delay = nodeHookDelay}, [this] { checkNodes(); },
          [this] { reset(); }),
      diskWatch_(parts_, {.name = "disk-notifications", .runsOn = catalog::RunsOn::demand},
                 [this] { checkDisk(); }),
      heartbeat_(parts_,
                 {.name = "heartbeat",
                  .runsOn = catalog::RunsOn::leader,
                  .resync = heartbeatEvery,
                  .wakesOnNodes = false},
                 [this] { sendHeartbeat(); }) {
  hooksChanged();
  parts_.state.listen({nullptr, [this](std::string_view json) { engineEvent(json); }, nullptr});
  parts_.feed.on(catalog::containerKind,
                 {[this](const auto& record) {
                    if (record.owner == parts_.nodes.self()) containerChanged(record.name);
                  },
                  [this](const cluster::NodeId&, const std::string& id) { health_.erase(id); }});
  parts_.feed.onObject(orchestrator::healedKind.prefix,
                       [this](const std::string& key) { healed(key); });
}

void Watch::hooksChanged() {
  if (parts_.runner.isOn()) diskWatch_.wake();
}

void Watch::reset() {
  health_.clear();
  healed_.clear();
  up_.clear();
}

std::string Watch::here() const {
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.self) return each.name;
  }
  return {};
}

Event Watch::made(std::string name, std::string text) const {
  Event event{std::move(name), std::move(text), here()};
  event.time = base::unixTime();
  return event;
}

Event Watch::test() const {
  return made("test", "test notification from node " + here() + "; no action is needed");
}

void Watch::engineEvent(std::string_view text) {
  if (!parts_.runner.isOn()) return;
  const rapidjson::Document json = base::parseJson(text);
  const rapidjson::Value* actor = base::member(json, "Actor");
  const rapidjson::Value* attributes = actor ? base::member(*actor, "Attributes") : nullptr;
  if (base::text(json, "Type") != "container" || !attributes) return;
  std::string_view action = base::text(json, "Action");
  std::string id(base::text(*actor, "ID")), name(base::text(*attributes, "name"));
  if (action == "kill" && !isHarmless(base::text(*attributes, "signal"))) killed_.insert(id);
  if (action == "destroy") killed_.erase(id);
  if (action != "die" && action != "oom") return;
  std::string status(base::text(*attributes, "exitCode"));
  bool wasExpected = action == "die" && (killed_.erase(id) > 0 || status == "0");
  if (wasExpected) return;
  std::string what = " on node " + here();
  Event event =
      action == "oom"
          ? made("container-oom", "container " + name + what + " ran out of memory")
          : made("container-died", "container " + name + what + " died with exit status " + status);
  tellOf(std::move(event), std::move(name), std::move(id));
}

// Unless its labels say that nobody is to hear of it.
void Watch::tellOf(Event event, std::string name, std::string id) {
  const catalog::ContainerIndex::Entry* entry = parts_.index.find(id).entry;
  std::string key = "io.drover.on." + event.name.substr(event.name.find('-') + 1);
  const std::string* action = entry ? catalog::findLabel(entry->second.labels, key) : nullptr;
  if (action && *action == "none") return;
  if (action) event.action = *action;
  event.container = std::move(name);
  event.containerId = std::move(id);
  parts_.runner.tell(event);
}

void Watch::containerChanged(const std::string& id) {
  const catalog::ContainerIndex::Entry* entry = parts_.index.find(id).entry;
  if (!entry) return;
  const std::string& health = entry->second.health;
  std::string before = std::exchange(health_[id], health);
  if (health != "unhealthy" || before == health) return;
  Event event = made("container-unhealthy", "container " + orchestrator::calledName(*entry) +
                                                " on node " + here() + " is unhealthy");
  tellOf(std::move(event), orchestrator::calledName(*entry), id);
}

// It changes once more when the lost node is back.
void Watch::healed(const std::string& key) {
  const auto known = parts_.store.get(orchestrator::healedKind,
                                      key.substr(orchestrator::healedKind.prefix.size()));
  if (!known) healed_.erase(key);
  bool isNew = known && !known->isMove && healed_.insert(key).second;
  // The lost node can be the leader again by the time it learns what another has already reported.
  if (!isNew || !parts_.leadership.isLeader() || known->from == parts_.nodes.self()) return;
  std::string from(known->from.text()), to(known->to.text());
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.id == known->from) from = each.name;
    if (each.id == known->to) to = each.name;
  }
  Event event = made("container-healed", "container " + known->name + " was rescheduled on node " +
                                             to + " because node " + from + " was lost");
  tellOf(std::move(event), known->name, known->successor);
}

// The first of those who were there all the time.
bool Watch::tellsOf(const cluster::NodeId& node) const {
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.up && each.id != node) return each.self;
  }
  return false;
}

// Of one that is seen for the first time there is nothing to tell.
void Watch::checkNodes() {
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    auto [known, isNew] = up_.emplace(each.id, each.up);
    if (isNew || std::exchange(known->second, each.up) == each.up || !tellsOf(each.id)) continue;
    Event event = made(each.up ? "node-up" : "node-down",
                       "node " + each.name + (each.up ? " is up again" : " is down"));
    event.node = each.name;
    parts_.runner.tell(event);
  }
}

void Watch::checkDisk() {
  if (!parts_.runner.isOn()) return;
  diskWatch_.wakeAfter(diskEvery);
  lookAtCertificates();
  double used = usedShare(parts_.directory);
  bool wasFull = std::exchange(isFull_, used >= (isFull_ ? roomAgain : full));
  if (!isFull_ || wasFull) return;
  std::string percent = std::to_string(static_cast<int>(used * 100));
  parts_.runner.tell(made("disk-full", "the disk of " + parts_.directory + " on node " + here() +
                                           " is " + percent + " % full"));
}

// Once each, and again when a new one is about to end.
void Watch::lookAtCertificates() {
  if (!parts_.certificateEnds) return;
  std::set<std::string> ending;
  for (const auto& [name, end] : parts_.certificateEnds()) {
    Event event = made("certificate-ends", "");
    int64_t days = std::max<int64_t>((end - event.time) / (24 * 3'600), 0);
    event.text = "certificate " + name + " on node " + here() + " expires in " +
                 std::to_string(days) + " days";
    if (ending.insert(name).second && !ending_.contains(name)) parts_.runner.tell(event);
  }
  ending_ = std::move(ending);
}

void Watch::sendHeartbeat() {
  if (!parts_.leadership.hasQuorum()) return;
  Event event = made("heartbeat", "the cluster is running, and node " + here() + " is its leader");
  event.isOptIn = true;
  parts_.runner.tell(event);
}

}  // namespace hooks
