#include "orchestrator/relocation.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "catalog/container_spec.h"
#include "catalog/moving_name.h"
#include "labels/decode.h"

namespace orchestrator {
namespace {

constexpr base::milliseconds recordWait(5'000);

// As far as its record tells.
std::string tiedByRecord(const catalog::ContainerFacts& facts, scheduler::Scheduler& scheduler) {
  const std::string* once = catalog::findLabel(facts.labels, "com.docker.compose.oneoff");
  if (facts.state != "running") return "it does not run";
  if (!scheduler.areShared(facts.volumes)) return "it has a volume on that node";
  if (!facts.binds.empty()) return "it mounts a directory of that node";
  if (once && *once == "True") return "it runs once";
  bool isMoving = facts.names.size() != 1 || catalog::parseMovingName(facts.names.front());
  return isMoving ? "it is being renamed" : "";
}

}  // namespace

base::Result<std::unique_ptr<labels::Policy>> Relocation::policyOf(const Entry& container,
                                                                   bool mayPause) const {
  const auto& [id, facts] = container;
  std::string tied = tiedByRecord(facts, parts_.scheduler);
  if (!tied.empty()) return base::Status::failed(std::move(tied));
  const cluster::Record* record = parts_.records.find(facts.owner, catalog::specRecordOf(id));
  if (!record) return base::Status::failed("its spec is not known");
  docker::CreateRequest spec(record->value);
  if (spec.opensStdin()) return base::Status::failed("somebody may be at its terminal");
  if (spec.removesItself()) return base::Status::failed("it is to be removed when it ends");
  spec.dropPublishAddresses(parts_.scheduler.publishAddresses(std::string(facts.owner.text())));
  labels::Decoded asked = labels::decode(spec);
  if (asked.problem) return base::Status::failed(asked.problem->message());
  bool hasOwnAddress = !asked.policy.requestedIps.empty() || !fixedAddresses(spec).empty();
  if (hasOwnAddress && !mayPause) return base::Status::failed("it asks for an address");
  return std::make_unique<labels::Policy>(std::move(asked.policy));
}

// By another one on its node that uses its namespaces, its volumes or a link to it.
std::string Relocation::heldBack(const Entry& container) const {
  const std::string& id = container.first;  // clang 14 cannot capture a structured binding
  const catalog::ContainerIndex::Container& entry = container.second;
  bool found = false;
  auto isIt = [&](std::string_view object) {
    if (object.starts_with('/')) object.remove_prefix(1);
    bool isName = std::find(entry.names.begin(), entry.names.end(), object) != entry.names.end();
    return isName || (!object.empty() && id.starts_with(object));
  };
  parts_.records.eachOf(entry.owner, catalog::specRecords,
                        [&](const std::string& key, const cluster::Record& record) {
                          if (found || key.ends_with(id)) return;
                          std::vector<std::string> used =
                              docker::CreateRequest(record.value).containers();
                          found = std::any_of(used.begin(), used.end(), isIt);
                        });
  return found ? "another container on that node uses it" : "";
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

base::Task<Relocation::Moved> Relocation::move(std::string container, cluster::Node to,
                                               std::string why) {
  Moved moved;
  moved.id = std::move(container);
  moved.to = to.name;
  moved.why = std::move(why);
  const Entry* known = parts_.index.find(moved.id).entry;
  std::optional<cluster::Node> from =
      known ? parts_.locator.node(known->second.owner) : std::nullopt;
  if (!from) {
    moved.failed = "it is gone";
    co_return moved;
  }
  moved.name = known->second.names.empty() ? std::string() : known->second.names.front();
  moved.from = from->name;
  std::vector<cluster::Node> both = {*from, to};
  base::Result<std::string> outcome =
      co_await parts_.moves.run(moved.id, std::move(*from), std::move(to));
  if (outcome.ok()) {
    moved.newId = std::move(outcome.value());
    parts_.log.info("container moved", {{"container", moved.id},
                                        {"name", moved.name},
                                        {"from", moved.from},
                                        {"to", moved.to},
                                        {"why", moved.why}});
    co_await awaitRecords(std::move(both), moved.id, moved.newId);
  } else {
    moved.failed = outcome.why();
    parts_.log.warn("container not moved", {{"container", moved.id},
                                            {"name", moved.name},
                                            {"from", moved.from},
                                            {"to", moved.to},
                                            {"reason", moved.failed}});
  }
  co_return moved;
}

base::Task<Relocation::Moved> Relocation::moveAway(std::string container, std::string why) {
  Moved stays;
  stays.id = container;
  stays.why = why;
  const Entry* known = parts_.index.find(container).entry;
  if (!known) {
    stays.failed = "it is gone";
    co_return stays;
  }
  stays.failed = heldBack(*known);
  base::Result<std::unique_ptr<labels::Policy>> policy = policyOf(*known, true);
  if (!policy.ok()) stays.failed = policy.why();
  if (!stays.failed.empty()) co_return stays;
  labels::Policy& asked = *policy.value();
  asked.replaces = container;
  scheduler::Placement placement = parts_.scheduler.place(asked, known->second.names.front());
  stays.failed = placement.why.empty() ? "no other node can run it" : placement.why;
  for (const scheduler::Candidate& each : placement.candidates) {
    std::optional<cluster::NodeId> id = cluster::NodeId::parse(each.id);
    if (!id || *id == known->second.owner) continue;
    std::optional<cluster::Node> to = parts_.locator.node(*id);
    if (!to || !to->up) continue;
    Moved moved = co_await move(std::move(container), std::move(*to), std::move(why));
    co_return moved;
  }
  co_return stays;
}

// So that the next choice is made of what is so now.
base::Task<> Relocation::awaitRecords(std::vector<cluster::Node> both, std::string gone,
                                      std::string come) {
  co_await parts_.catchUp.with(std::move(both));
  std::function<bool()> isDone = [this, &gone, &come] {
    const Entry* known = parts_.index.find(come).entry;
    bool hasCome = known && known->second.running && known->second.names.size() == 1 &&
                   !catalog::parseMovingName(known->second.names.front());
    return hasCome && !parts_.scheduler.knows(gone);
  };
  co_await parts_.causality.untilRecords(std::move(isDone), recordWait);
}

}  // namespace orchestrator
