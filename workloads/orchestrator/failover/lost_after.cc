#include "workloads/orchestrator/failover/lost_after.h"

#include <algorithm>
#include <charconv>

#include "labels/node_rules.h"

namespace orchestrator {
namespace {

// By node ID, in milliseconds.
constexpr catalog::ObjectKind<std::string> lostAfterKind = catalog::textKind("lost-after/");
// Nodes of wire version 3 use these objects only if every node has this record.
constexpr const char* honorsLostAfter = "honors-lost-after";

}  // namespace

LostAfter::LostAfter(const catalog::Runtime& runtime, catalog::ObjectStore& store,
                     cluster::Records& records)
    : runtime_(runtime),
      store_(store),
      controller_(runtime, {.name = "lost-after", .resync = std::chrono::minutes(5)},
                  [this] { return reconcile(); }) {
  runtime.feed.onMembership(
      {[&records](const cluster::Endpoint&) { records.put(honorsLostAfter, "1"); }, nullptr});
}

base::milliseconds LostAfter::of(const cluster::NodeId& node) const {
  const std::string text = store_.get(lostAfterKind, node.text()).value_or("");
  uint32_t count = 0;
  std::from_chars(text.data(), text.data() + text.size(), count);
  return base::milliseconds(count);
}

base::milliseconds LostAfter::own() const {
  return std::min({of(runtime_.nodes.self()), ownLabel(), unconfirmed_});
}

base::milliseconds LostAfter::ownLabel() const {
  for (const cluster::NodeView& each : runtime_.nodes.nodeViews()) {
    if (each.self)
      return labels::readNodeLabels({each.record.labels.begin(), each.record.labels.end()}, {})
          .lostAfter;
  }
  return {};
}

base::Task<> LostAfter::reconcile() {
  if (!runtime_.leadership.hasQuorum()) co_return;
  const cluster::NodeId self = runtime_.nodes.self();
  const base::milliseconds wanted = ownLabel();
  if (wanted != of(self) || wanted > unconfirmed_) {
    unconfirmed_ = std::min(unconfirmed_, wanted);
    const auto set = [wanted](std::optional<std::string>& stored) {
      stored = std::to_string(wanted.count());
      return true;
    };
    co_await store_.update(lostAfterKind, self.text(), set);
    unconfirmed_ = base::milliseconds::max();
  }
  if (!runtime_.leadership.isLeader()) co_return;
  const std::map<std::string, std::string> all = store_.list(lostAfterKind);
  for (const auto& each : all) {
    const std::optional<cluster::NodeId> node = cluster::NodeId::parse(each.first);
    if (!node || !runtime_.nodes.wasRemoved(*node)) continue;
    co_await store_.erase(lostAfterKind, each.first, catalog::Wait::quorum);
  }
}

}  // namespace orchestrator
