#include "workloads/orchestrator/move/draining.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "labels/quantity.h"
#include "workloads/orchestrator/model/container_labels.h"

namespace orchestrator {
namespace {

constexpr base::milliseconds drainDelay(500), drainGrace(1'000);
// What could not be moved is tried again after so long, as long as the node is drained.
constexpr base::milliseconds leftAloneFor(60'000);
// Of those that stay so many are named.
constexpr size_t maxNamed = 10;
// undrained/<container's id>, of the node that drives: why it was not moved, as plain text.
constexpr std::string_view undrainedRecords = "undrained/";

void append(std::string& list, const std::string& text) {
  list.append(list.empty() ? "" : ", ").append(text);
}

}  // namespace

Draining::Draining(Parts parts)
    : parts_(std::move(parts)),
      controller_(
          parts_,
          {.name = "draining",
           .runsOn = catalog::RunsOn::leader,
           .delay = drainDelay,
           .grace = drainGrace},
          [this] { reconcile(); }, [this] { forgetFailures(); }) {
  parts_.feed.onAny([this] {
    if (!drained_.empty()) controller_.wake();
  });
}

void Draining::reconcile() {
  forgetFailures();
  std::erase_if(failedUntil_, [&](const auto& each) { return parts_.loop.now() >= each.second; });
  for (const auto& [container, until] : failedUntil_) controller_.wakeAt(until);
  drained_.clear();
  for (const cluster::NodeView& each : parts_.nodes.nodeViews()) {
    bool isUp = each.status == cluster::Status::alive || each.status == cluster::Status::suspect;
    if (!isUp || each.record.availability != "drain") continue;
    drained_.insert(each.id);
    if (next(each.id).empty()) continue;
    controller_.wake();  // the next node's turn, or a retry
    if (!controller_.hasTasks()) controller_.spawn(drain(each.id, each.name));
  }
  std::erase_if(reports_, [&](const auto& each) { return !drained_.contains(each.first); });
}

// Of containers that are gone, whose node is not drained any more, or that another node sees to.
void Draining::forgetFailures() {
  if (!parts_.nodes.clustered()) return;
  const bool isLeader = parts_.leadership.isLeader();
  std::vector<std::string> over;
  parts_.records.eachOfOurs(undrainedRecords, [&](const std::string& key, const auto&) {
    const Entry* entry = parts_.index.find(key.substr(undrainedRecords.size())).entry;
    if (!isLeader || !entry || !parts_.relocation.isDrained(entry->second.owner))
      over.push_back(key);
  });
  for (const std::string& key : over) {
    failedUntil_.erase(key.substr(undrainedRecords.size()));
    parts_.records.erase(key);
  }
}

std::string Draining::failureOf(const std::string& container) const {
  const std::string key = std::string(undrainedRecords) + container;
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    const cluster::Record* told = each.up ? parts_.records.find(each.id, key) : nullptr;
    if (told) return told->value;
  }
  return {};
}

base::Task<> Draining::drain(cluster::NodeId node, std::string name) {
  std::shared_ptr<void> turn = co_await parts_.relocation.turn();
  co_await parts_.moves.settle();
  for (Unit unit = next(node); !unit.empty(); unit = next(node)) {
    if (!parts_.relocation.isDrained(node)) co_return;
    std::string why = "node " + name + " is drained";
    Relocation::Moved moved = co_await parts_.relocation.moveAway(unit, std::move(why));
    if (!moved.newId.empty() || !parts_.nodes.clustered()) continue;
    for (const std::string& each : unit) {
      failedUntil_[each] = parts_.loop.now() + leftAloneFor;
      // It may quote a container's spec, so it is as confidential.
      parts_.records.put(std::string(undrainedRecords) + each, moved.failed, true);
    }
  }
  forgetFailures();  // another node may have become the leader
  std::string left = report(node);
  if (std::exchange(reports_[node], left) != left || left.empty())
    parts_.log.info("node drained", {{"node", name}, {"left", left.empty() ? "nothing" : left}});
}

// A sidekick goes where its service goes, unless it objects.
bool Draining::mayLeave(const Entry& container) const {
  auto asks = [](const catalog::LabelList& labels, bool otherwise) {
    const std::string* rebalance = catalog::findLabel(labels, "io.drover.rebalance");
    if (isTask(labels)) return false;
    return (rebalance && labels::parseBoolean(*rebalance) == true) ||
           asksToBeHealed(labels, otherwise);
  };
  bool byDefault = parts_.settings.reschedule;
  for (const scheduler::Container* each : parts_.scheduler.restOfUnit(container.first))
    byDefault = byDefault || asks({each->labels.begin(), each->labels.end()}, false);
  return !parts_.index.globals().contains(container.first) &&
         asks(container.second.labels, byDefault);
}

std::string Draining::whyItStays(const Entry& container) const {
  if (!mayLeave(container)) return "its labels do not allow moving it";
  return parts_.relocation.policyOf(container, true).why();
}

std::string Draining::whyAllStay(const Unit& unit) const {
  for (const std::string& each : unit) {
    const Entry& container = *parts_.index.find(each).entry;
    std::string why = whyItStays(container);
    if (!why.empty()) return "it must run with container " + calledName(container) + ": " + why;
  }
  return {};
}

Unit Draining::next(const cluster::NodeId& node) const {
  auto isReady = [this](const std::string& each) {
    const Entry& container = *parts_.index.find(each).entry;
    return container.second.version != 0 && !failedUntil_.contains(each) &&
           whyItStays(container).empty();
  };
  for (Unit& unit : parts_.relocation.unitsOn(node)) {
    if (std::ranges::all_of(unit, isReady)) return std::move(unit);
  }
  return {};
}

std::vector<Draining::Remaining> Draining::remaining(const cluster::NodeId& node) const {
  std::vector<Remaining> all;
  if (!parts_.relocation.isDrained(node)) return all;
  for (const Unit& unit : parts_.relocation.unitsOn(node)) {
    const std::string ofUnit = unit.size() > 1 ? whyAllStay(unit) : "";
    const scheduler::ManagedVolume* moving = nullptr;
    for (const std::string& id : unit) {
      if (!moving)
        moving = parts_.scheduler.managedVolumeOf(id, &scheduler::ManagedVolume::movesOnDrain);
    }
    for (const std::string& id : unit) {
      const Entry* container = parts_.index.find(id).entry;
      if (!container->second.running || parts_.index.globals().contains(id)) continue;
      if (moving) {
        all.push_back({container, moving->whyItStays});
        continue;
      }
      // Tasks are moved by whoever drives services.
      const bool isOurs = !isTask(container->second.labels);
      std::string why = isOurs ? whyItStays(*container) : pins_->whyItStays(*container);
      if (why.empty() && isOurs) why = ofUnit;
      all.push_back({container, why.empty() ? failureOf(id) : std::move(why)});
    }
  }
  return all;
}

std::string Draining::report(const cluster::NodeId& node) const {
  std::string leaving, staying;
  size_t leave = 0, stay = 0;
  for (const auto& [container, why] : remaining(node)) {
    size_t number = why.empty() ? ++leave : ++stay;
    if (number > maxNamed) continue;
    std::string text = calledName(*container);
    if (!why.empty()) text += " (" + why + ")";
    append(why.empty() ? leaving : staying, text);
  }
  if (leave > maxNamed) append(leaving, "...");
  if (stay > maxNamed) append(staying, "...");
  std::string report;
  if (leave) report = std::to_string(leave) + " containers to be moved: " + leaving;
  if (leave && stay) report += "; ";
  if (stay) report += std::to_string(stay) + " containers stay: " + staying;
  return report;
}

}  // namespace orchestrator
