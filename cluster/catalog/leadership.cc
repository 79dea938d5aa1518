#include "cluster/catalog/leadership.h"

#include <algorithm>
#include <utility>

namespace catalog {
namespace {

// Node records change with every container that starts, so they are compared at most this often.
constexpr base::milliseconds compareNodesEvery(100);

std::string fingerprintOf(const cluster::Nodes& nodes) {
  std::string text;
  if (!nodes.clustered()) return text;
  for (const cluster::Node& node : nodes.nodes()) text += node.complete ? '+' : '-';
  for (const cluster::NodeView& node : nodes.nodeViews()) {
    text.append(node.id.text()).append(node.name).append(node.record.availability);
    text.append(node.api.text()).append(node.isUnreachable ? "!" : " ");
    text += std::to_string(static_cast<int>(node.status));
    for (const auto& [key, value] : node.record.labels)
      text.append("\n").append(key).append("=").append(value);
  }
  // The quorum also depends on the nodes of other environments.
  const std::vector<cluster::Node> all = nodes.wholeCluster().nodes();
  text += std::to_string(std::ranges::count(all, true, &cluster::Node::up));
  text += "/" + std::to_string(all.size());
  return text;
}

}  // namespace

std::optional<cluster::Node> leaderOf(const cluster::Nodes& nodes) {
  for (cluster::Node& node : nodes.nodes()) {
    if (node.up) return std::move(node);
  }
  return std::nullopt;
}

bool hasQuorum(const cluster::Nodes& nodes) {
  const std::vector<cluster::Node> all = nodes.wholeCluster().nodes();
  return 2 * std::ranges::count(all, true, &cluster::Node::up) > std::ssize(all);
}

Leadership::Leadership(base::Loop& loop, const cluster::Nodes& nodes, RecordFeed& feed)
    : loop_(loop), nodes_(nodes), timer_(loop) {
  feed.onMembership({[this](const cluster::Endpoint&) { enteredAt_ = loop_.now(); }, nullptr});
  feed.onNodes([this] {
    if (std::exchange(isComparePending_, true)) return;
    timer_.start(std::max(compareAt_, loop_.now()) - loop_.now(), [this] { compareNodes(); });
  });
}

bool Leadership::isLeader() const {
  const std::optional<cluster::Node> leader = leaderOf(nodes_);
  return nodes_.clustered() && leader && leader->self;
}

bool Leadership::isDegraded() const {
  auto isAway = [](const cluster::Node& node) { return !node.up || node.isSuspect; };
  return std::ranges::any_of(nodes_.nodes(), isAway) || !hasQuorum();
}

void Leadership::setServiceLeader(bool isLeader) {
  if (std::exchange(isServiceLeader_, isLeader) != isLeader) notify();
}

bool Leadership::isSynced(base::Time deadline,
                          const std::function<bool(const cluster::Node&)>& hasReported) const {
  return loop_.now() >= deadline ||
         std::ranges::all_of(nodes_.nodes(), [&](const cluster::Node& node) {
           return hasReported ? hasReported(node) : node.complete;
         });
}

void Leadership::compareNodes() {
  isComparePending_ = false;
  compareAt_ = loop_.now() + compareNodesEvery;
  std::string fingerprint = fingerprintOf(nodes_);
  if (fingerprint == fingerprint_) return;
  fingerprint_ = std::move(fingerprint);
  notify();
}

void Leadership::notify() const {
  for (const std::function<void()>& listener : listeners_) listener();
}

}  // namespace catalog
