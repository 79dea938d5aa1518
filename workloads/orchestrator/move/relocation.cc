#include "workloads/orchestrator/move/relocation.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "cluster/catalog/container_spec.h"
#include "cluster/catalog/moving_name.h"
#include "cluster/catalog/retiring_name.h"
#include "labels/decode.h"
#include "workloads/scheduler/homes.h"

namespace orchestrator {
namespace {

constexpr base::milliseconds recordWait(5'000);

// As far as its record tells.
std::string tiedByRecord(const catalog::ContainerFacts& facts) {
  const std::string* once = catalog::findLabel(facts.labels, "com.docker.compose.oneoff");
  if (facts.state != "running") return "it is not running";
  if (!facts.binds.empty()) return "it has a bind mount on that node";
  if (once && *once == "True") return "it is a one-off container";
  bool isMoving = facts.names.size() != 1 || catalog::parseMovingName(facts.names.front());
  return isMoving ? "it is being renamed" : "";
}

}  // namespace

base::Result<std::unique_ptr<labels::Policy>> Relocation::policyOf(const Entry& container,
                                                                   bool mayPause) const {
  const auto& [id, facts] = container;
  if (catalog::isRetiring(id, facts)) return base::Status::failed("it waits for its successor");
  std::string tied = tiedByRecord(facts);
  if (!tied.empty()) return base::Status::failed(std::move(tied));
  const cluster::Record* record = parts_.records.find(facts.owner, catalog::specRecordOf(id));
  if (!record) return base::Status::failed("its spec is not available");
  docker::CreateRequest spec(record->value);
  if (spec.opensStdin()) return base::Status::failed("it is interactive (--interactive)");
  if (spec.removesItself()) return base::Status::failed("it is removed when it exits (--rm)");
  spec.dropPublishAddresses(parts_.scheduler.publishAddresses(std::string(facts.owner.text())));
  labels::Decoded asked = labels::decode(spec);
  if (asked.problem) return base::Status::failed(asked.problem->message());
  if (!parts_.scheduler.areShared(facts.volumes) && !(mayPause && asked.policy.losesVolumes))
    return base::Status::failed("it has a local volume on that node");
  bool hasOwnAddress = !asked.policy.requestedIps.empty() || !fixedAddresses(spec).empty();
  if (hasOwnAddress && !mayPause) return base::Status::failed("it has a static IP address");
  if (scheduler::loopbackPort(asked.policy) && !isDrained(facts.owner))
    return base::Status::failed("it publishes a port on a loopback address of that node");
  return std::make_unique<labels::Policy>(std::move(asked.policy));
}

bool Relocation::isDrained(const cluster::NodeId& node) const {
  return std::ranges::any_of(parts_.nodes.nodeViews(), [&](const cluster::NodeView& each) {
    return each.id == node && each.record.availability == "drain";
  });
}

std::vector<Unit> Relocation::unitsOn(const cluster::NodeId& node) const {
  return orchestrator::unitsOn(node, parts_.index, parts_.records, parts_.scheduler);
}

std::string Relocation::heldBack(const Entry& container) const {
  for (Unit& unit : unitsOn(container.second.owner)) {
    if (std::erase(unit, container.first) > 0 && !unit.empty())
      return "it must run with container " + calledName(*parts_.index.find(unit.front()).entry);
  }
  return {};
}

base::Task<std::shared_ptr<void>> Relocation::turn() {
  while (busy_) co_await freed_.wait();
  busy_ = true;
  auto end = [this](void*) {
    busy_ = false;
    freed_.fire();
  };
  co_return std::shared_ptr<void>(nullptr, std::move(end));
}

base::Task<Relocation::Moved> Relocation::move(Unit unit, cluster::Node to, std::string why) {
  Moved moved;
  moved.id = unit.front();
  moved.to = to.name;
  moved.why = std::move(why);
  std::optional<cluster::Node> from;
  std::vector<std::string> names;
  for (const std::string& each : unit) {
    const Entry* known = parts_.index.find(each).entry;
    from = known ? parts_.locator.node(known->second.owner) : std::nullopt;
    if (!from) {
      moved.failed = "it no longer exists";
      co_return moved;
    }
    names.push_back(calledName(*known));
  }
  moved.name = names.front();
  moved.from = from->name;
  std::vector<cluster::Node> both = {*from, to};
  base::Result<Unit> outcome = co_await parts_.moves.run(unit, std::move(*from), std::move(to));
  if (!outcome.ok()) {
    moved.failed = outcome.why();
    parts_.log.warn("failed to move container", {{"container", moved.id},
                                                 {"name", moved.name},
                                                 {"from", moved.from},
                                                 {"to", moved.to},
                                                 {"reason", moved.failed}});
    co_return moved;
  }
  moved.newId = outcome.value().front();
  for (size_t each = 0; each < unit.size(); each++) {
    parts_.log.info("container moved", {{"container", unit[each]},
                                        {"name", names[each]},
                                        {"from", moved.from},
                                        {"to", moved.to},
                                        {"why", moved.why}});
  }
  co_await awaitRecords(std::move(both), std::move(unit), std::move(outcome.value()));
  co_return moved;
}

base::Task<Relocation::Moved> Relocation::moveAway(Unit unit, std::string why) {
  base::Result<cluster::Node> to = nodeFor(unit);
  if (to.ok()) co_return co_await move(std::move(unit), std::move(to.value()), std::move(why));
  Moved stays;
  stays.id = unit.front();
  stays.why = std::move(why);
  stays.failed = to.why();
  co_return stays;
}

// Of the nodes that each of them fits, with room for all, the one that is best for the last.
base::Result<cluster::Node> Relocation::nodeFor(const Unit& unit) const {
  auto isOfUnit = [&](const std::string& container) {
    const Entry* used = parts_.index.find(container).entry;
    return used && std::ranges::find(unit, used->first) != unit.end();
  };
  std::vector<cluster::Node> fitting = parts_.nodes.nodes();
  labels::Resources reserved;
  for (const std::string& container : unit) {
    const Entry* known = parts_.index.find(container).entry;
    if (!known) return base::Status::failed("it no longer exists");
    const std::string which = unit.size() > 1 ? "container " + calledName(*known) + ": " : "";
    base::Result<std::unique_ptr<labels::Policy>> policy = policyOf(*known, true);
    if (!policy.ok()) return base::Status::failed(which + policy.why());
    labels::Policy& asked = *policy.value();
    asked.replaces = container;
    asked.reserve = reserved += asked.reserve;
    std::erase_if(asked.containers, isOfUnit);
    scheduler::Placement placement =
        parts_.scheduler.place(asked, catalog::movingName(calledName(*known), container));
    const std::vector<cluster::Node> before = std::exchange(fitting, {});
    for (const scheduler::Candidate& each : placement.candidates) {
      auto node = std::ranges::find(before, each.id, [](const auto& one) { return one.id.text(); });
      if (node != before.end() && node->up && node->id != known->second.owner)
        fitting.push_back(*node);
    }
    if (fitting.empty())
      return base::Status::failed(
          which + (placement.why.empty() ? "no other node can run it" : placement.why));
  }
  return fitting.front();
}

// So that the next choice is made of what is so now.
base::Task<> Relocation::awaitRecords(std::vector<cluster::Node> both, Unit gone, Unit come) {
  co_await parts_.catchUp.with(std::move(both));
  auto hasCome = [this](const std::string& each) {
    const Entry* known = parts_.index.find(each).entry;
    return known && known->second.running && known->second.names.size() == 1 &&
           !catalog::parseMovingName(known->second.names.front());
  };
  auto isKnown = [this](const std::string& each) { return parts_.scheduler.knows(each); };
  std::function<bool()> isDone = [&] {
    return std::ranges::all_of(come, hasCome) && std::ranges::none_of(gone, isKnown);
  };
  co_await parts_.causality.untilRecords(std::move(isDone), recordWait);
}

}  // namespace orchestrator
