#include "workloads/orchestrator/failover/fencing.h"

#include <utility>
#include <vector>

#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/orchestrator/model/healed.h"

namespace orchestrator {
namespace {

constexpr base::milliseconds fencingPoll(500);
// Seconds that a container has to end.
constexpr const char* stopWithin = "3";
// By then a node that is back has heard what was made again elsewhere meanwhile.
constexpr base::milliseconds heardWithin(5'000);

}  // namespace

bool isCutOff(const cluster::Nodes& nodes) {
  size_t up = 0, all = 0;
  for (const cluster::Node& each : nodes.wholeCluster().nodes()) {
    all++;
    if (each.up) up++;
  }
  return (all - up) * 2 > all;
}

Fencing::Fencing(Parts parts)
    : parts_(parts),
      controller_(parts_, {.name = "fencing", .runsOn = catalog::RunsOn::everyHost},
                  [this] { reconcile(); }) {}

void Fencing::reconcile() {
  base::Time now = parts_.loop.now();
  bool isOff = parts_.nodes.clustered() && isCutOff(parts_.nodes);
  if (!isOff) cutOffSince_.reset();
  if (isOff) backSince_.reset();
  if (isOff && !cutOffSince_) cutOffSince_ = now;
  if (!isOff && !backSince_) backSince_ = now;
  if (isOff || !stopped_.empty() || controller_.hasTasks()) controller_.wakeAfter(fencingPoll);
  if (isOff && now >= *cutOffSince_ + parts_.lostAfter.own() + parts_.settings.fenceAfter) {
    stopAll();
  } else if (!isOff && !stopped_.empty() && !controller_.hasTasks() &&
             now >= *backSince_ + heardWithin) {
    controller_.spawn(startAgain());
  }
}

// Side by side: however many there are, the others wait for one stop only (fencedWithin).
void Fencing::stopAll() {
  std::vector<std::string> running;
  for (const auto& [id, entry] : parts_.index.of(parts_.nodes.self())) {
    const bool mustStop =
        isFenced(entry->second.labels) ||
        parts_.scheduler.managedVolumeOf(entry->first, &scheduler::ManagedVolume::failsOver);
    if (entry->second.running && mustStop) running.push_back(entry->first);
  }
  for (std::string& id : running) {
    if (stopping_.insert(id).second) controller_.spawn(stop(std::move(id)));
  }
}

// Not as Effect::stop, which waits for its clients: the other nodes do not.
base::Task<> Fencing::stop(std::string id) {
  const cluster::Node here = catalog::NodeClient::here();
  base::HttpCall call = catalog::changeCall("POST", "/containers/" + id + "/stop?t=" + stopWithin);
  catalog::NodeReply reply =
      co_await parts_.nodeClient.change(here, std::move(call), docker::Effect::container, id);
  stopping_.erase(id);
  if (reply.done && stopped_.insert(id).second)
    parts_.log.warn("fenced container stopped: this node is partitioned from the majority",
                    {{"container", id}});
}

// Those that nobody has made again. What was, is removed by Healing.
base::Task<> Fencing::startAgain() {
  const cluster::Node here = catalog::NodeClient::here();
  while (!stopped_.empty()) {
    const std::string id = *stopped_.begin();
    bool isFree = !parts_.nodes.clustered();
    if (!isFree) isFree = co_await parts_.store.isUnknownToMost(healedKind.key(id));
    bool isHealed = parts_.store.get(healedKind, id).has_value();
    if (!isFree && !isHealed) break;
    stopped_.erase(id);
    if (isHealed) continue;
    catalog::NodeReply started = co_await parts_.nodeClient.start(here, id);
    if (started.done)
      parts_.log.info("fenced container restarted: this node has rejoined the majority",
                      {{"container", id}});
  }
}

}  // namespace orchestrator
