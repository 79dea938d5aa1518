#include "workloads/services/store/node_events.h"

#include <utility>

#include "base/rfc3339.h"
#include "labels/node_rules.h"

namespace services {
namespace {

constexpr base::milliseconds drainsEvery(1'000);
// By then a node that has just come knows those that were there.
constexpr base::milliseconds allKnownWithin(3'000);

}  // namespace

NodeEvents::NodeEvents(Parts parts)
    : parts_(parts),
      controller_(
          parts_,
          {.name = "node-events",
           .runsOn = parts.isOn ? catalog::RunsOn::everyNode : catalog::RunsOn::demand},
          [this] { reconcile(); },
          [this] {
            drains_.clear();
            known_.clear();
          }) {
  parts_.feed.onAny([this] {
    if (!drains_.empty()) controller_.wakeAfter(drainsEvery);
  });
}

void NodeEvents::reconcile() {
  compareNodes();
  compareDrains();
}

void NodeEvents::compareNodes() {
  bool isNew = parts_.loop.now() < parts_.leadership.enteredAt() + allKnownWithin;
  std::map<cluster::NodeId, Facts> now;
  for (const cluster::NodeView& each : parts_.nodes.nodeViews()) {
    bool isDown = each.status == cluster::Status::failed || each.status == cluster::Status::left;
    auto role = each.record.labels.find(std::string(labels::roleLabel));
    bool isWorker = role != each.record.labels.end() && role->second == "worker";
    now[each.id] = {{"name", each.name},
                    {"state", isDown ? "down" : "ready"},
                    {"availability", each.record.availability},
                    {"role", isWorker ? "worker" : "manager"}};
  }
  std::map<cluster::NodeId, Facts> before = std::exchange(known_, now);
  if (isNew) return;
  for (const auto& [id, facts] : before) {
    if (!now.contains(id)) tell(id, "remove", {{"name", facts.at("name")}});
  }
  for (const auto& [id, facts] : now) {
    auto former = before.find(id);
    Facts changes{{"name", facts.at("name")}};
    if (former == before.end()) {
      tell(id, "create", std::move(changes));
      continue;
    }
    for (const auto& [what, value] : facts) {
      const std::string& old = former->second.at(what);
      if (what == "name" || value == old) continue;
      changes[what + ".old"] = old;
      changes[what + ".new"] = value;
    }
    if (changes.size() > 1) tell(id, "update", std::move(changes));
  }
}

void NodeEvents::compareDrains() {
  std::map<cluster::NodeId, std::string> before = std::exchange(drains_, {});
  for (const auto& [id, facts] : known_) {
    if (facts.at("availability") != "drain") continue;
    std::string& progress = drains_[id] = parts_.draining.report(id);
    if (progress.empty()) progress = "complete";
    if (progress != before[id])
      tell(id, "update", {{"name", facts.at("name")}, {"drain", progress}});
  }
}

std::string NodeEvents::ownName() const {
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.self) return each.name;
  }
  return {};
}

void NodeEvents::expiring(const std::string& certificate, int64_t until) {
  tell(parts_.nodes.self(), "update",
       {{"name", ownName()},
        {"certificate", certificate},
        {"expires", base::rfc3339(std::chrono::seconds(until))}});
}

void NodeEvents::reached(const cluster::Node& node, const char* before, const char* now) {
  tell(node.id, "update",
       {{"name", node.name}, {"from", ownName()}, {"network.old", before}, {"network.new", now}});
}

void NodeEvents::tell(const cluster::NodeId& node, const char* action, Facts facts) {
  ServiceEvent event;
  event.type = "node";
  event.action = action;
  event.id = node.text();
  event.attributes = std::move(facts);
  parts_.events.add(std::move(event));
}

}  // namespace services
