#include "workloads/services/node/sidekick_keeper.h"

#include <utility>

#include "base/json.h"
#include "workloads/services/spec/sidekicks.h"

namespace services {
namespace {

constexpr base::milliseconds sidekickDelay(100);
// Records of a task and of its containers come in any order.
constexpr base::milliseconds orphanedAfter(2'000);

}  // namespace

SidekickKeeper::SidekickKeeper(Parts parts)
    : parts_(parts),
      controller_(
          parts_, {.name = "sidekicks", .delay = sidekickDelay}, [this] { reconcile(); },
          [this] { own_.clear(); }) {
  parts_.feed.onAny([this] {
    if (!own_.empty()) controller_.wake();
  });
  parts_.feed.on(catalog::containerKind,
                 {[this](const auto& record) {
                    const std::string* main =
                        catalog::findLabel(record.value.labels, sidekickOfLabel);
                    if (!main || record.owner != parts_.nodes.self()) return;
                    own_.try_emplace(record.name, Sidekick{*main});
                    controller_.wake();
                  },
                  [this](const cluster::NodeId&, const std::string& id) { own_.erase(id); }});
}

// Returns whether a condition has held for `orphanedAfter`, and keeps `since` up to date.
bool SidekickKeeper::hasLasted(std::optional<base::Time>& since, bool holds) {
  if (!holds) since.reset();
  if (holds && !since) since = parts_.loop.now();
  const bool isWaiting = since && parts_.loop.now() < *since + orphanedAfter;
  if (isWaiting) controller_.wakeAt(*since + orphanedAfter);
  return holds && !isWaiting;
}

void SidekickKeeper::reconcile() {
  for (auto& [id, sidekick] : own_) {
    const catalog::ContainerIndex::Entry* entry = parts_.index.find(id).entry;
    Action action = entry && !sidekick.isBusy ? actionFor(entry->second, sidekick) : Action::none;
    if (action == Action::none) continue;
    sidekick.isBusy = true;
    controller_.spawn(carryOut(id, action, sidekick.main));
  }
}

// One that has ended by itself is left to its restart policy.
SidekickKeeper::Action SidekickKeeper::actionFor(const catalog::ContainerFacts& facts,
                                                 Sidekick& sidekick) {
  const catalog::ContainerIndex::Entry* main = parts_.index.find(sidekick.main).entry;
  // SERVICE.SLOT.ID
  const Service* service =
      main && main->second.running
          ? nullptr
          : parts_.directory.service(sidekick.main.substr(0, sidekick.main.find('.'))).object;
  const ServiceDirectory::Tasks& tasks = parts_.directory.tasksOf(service ? service->id : "");
  auto task = tasks.find(sidekick.main.substr(sidekick.main.rfind('.') + 1));
  bool isComing = task != tasks.end() && isLive(task->second) &&
                  task->second.state < State::running &&
                  task->second.node == parts_.nodes.self().text();
  const bool isOrphan = hasLasted(sidekick.orphanSince, !main && !isComing);
  const bool mainHasRun = hasLasted(sidekick.mainRunsSince, main && main->second.running);
  if (isComing) return Action::none;
  if (!main) return isOrphan ? Action::remove : Action::none;
  if (!main->second.running) return facts.running ? Action::stop : Action::none;
  bool isLeft = facts.state == "created" && mainHasRun;  // by a leader that failed
  return isLeft || sidekick.wasStopped ? Action::start : Action::none;
}

base::Task<> SidekickKeeper::carryOut(std::string container, Action action, std::string main) {
  const cluster::Node here = catalog::NodeClient::here();
  // Its engine knows better than records.
  catalog::NodeReply reply = co_await parts_.nodeClient.inspect(here, std::move(main));
  const rapidjson::Document inspection = base::parseJson(reply.body);
  const rapidjson::Value* state = base::member(inspection, "State");
  const bool runs = state && base::isTrue(*state, "Running");
  const bool stops = (action == Action::stop && state && !runs) ||
                     (action == Action::remove && reply.status == 404);
  const bool starts = action == Action::start && runs;
  if (starts) reply = co_await parts_.nodeClient.start(here, container);
  if (stops) reply = co_await parts_.nodeClient.stop(here, container);
  if (stops && action == Action::remove)
    reply = co_await parts_.nodeClient.removeWithVolumes(here, container);
  if (!reply.done && reply.status != 404) {
    parts_.log.warn("failed to synchronize a sidekick with its task",
                    {{"container", container}, {"reason", reply.why()}});
    co_await base::sleepFor(parts_.loop, orphanedAfter);
  }
  auto known = own_.find(container);
  if (known == own_.end()) co_return;
  known->second.isBusy = false;
  controller_.wake();
  if (reply.done && (starts || stops)) known->second.wasStopped = stops;
}

}  // namespace services
