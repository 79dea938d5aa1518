#include "workloads/orchestrator/failover/lost_hosts.h"

#include <algorithm>
#include <ctime>
#include <memory>
#include <utility>

#include "base/connection_refused.h"
#include "base/fault.h"
#include "base/stream.h"
#include "cluster/catalog/leadership.h"
#include "cluster/slow_links.h"

namespace orchestrator {
namespace {

constexpr base::milliseconds answersWithin(1'000), askAgainAfter(3'000);

constexpr time_t bootsWithin = 120;  // seconds

// A host that has joined again under a new ID keeps its name, and may still run the containers.
bool isAddressOfAnotherHost(const cluster::NodeView& node,
                            const std::vector<cluster::NodeView>& all) {
  return std::ranges::any_of(all, [&node](const cluster::NodeView& other) {
    return other.status == cluster::Status::alive && other.api == node.api &&
           other.name != node.name && other.record.engineId != node.record.engineId;
  });
}

}  // namespace

bool hasJustBooted() {
  timespec sinceBoot{};
  return ::clock_gettime(CLOCK_BOOTTIME, &sinceBoot) == 0 && sinceBoot.tv_sec < bootsWithin;
}

LostHosts::LostHosts(base::Loop& loop, const cluster::Nodes& nodes, const LostAfter& lostAfter,
                     base::Log& log)
    : loop_(loop),
      nodes_(nodes),
      lostAfter_(lostAfter),
      tasks_(base::tellFaults(log, "lost nodes")) {}

bool LostHosts::isLost(const cluster::Node& node) {
  if (!isSilent(node)) return false;
  const base::Time downSince = hosts_[node.id].downSince.value_or(loop_.now());
  return loop_.now() >= downSince + lostAfter_.of(node.id);
}

bool LostHosts::isSilent(const cluster::Node& node) {
  if (node.up && !node.isSuspect) {
    hosts_.erase(node.id);
    return false;
  }
  followMajority();
  Host& host = hosts_[node.id];
  if (!node.up && !host.downSince) host.downSince = loop_.now();
  if (!host.isAsked && loop_.now() >= host.askAt) {
    host.isAsked = true;
    tasks_.spawn(ask(node));
  }
  return !node.up && host.isLost;
}

base::milliseconds LostHosts::downFor(const cluster::NodeId& node) const {
  auto known = hosts_.find(node);
  bool isDown = known != hosts_.end() && known->second.downSince;
  if (!isDown) return {};
  return std::max<base::milliseconds>(loop_.now() - *known->second.downSince - lostAfter_.of(node),
                                      {});
}

void LostHosts::followMajority() {
  bool had = std::exchange(hadMajority_, catalog::hasQuorum(nodes_));
  if (hadMajority_ && !had) clear();
}

void LostHosts::clear() {
  tasks_.cancelAll();
  hosts_.clear();
}

base::Task<> LostHosts::ask(cluster::Node node) {
  bool stands = true;
  uint16_t port = 0;
  base::milliseconds timeout = answersWithin;
  bool isElsewhere = false;
  const std::vector<cluster::NodeView> views = nodes_.nodeViews();
  for (const cluster::NodeView& each : views) {
    if (each.id != node.id) continue;
    isElsewhere = isAddressOfAnotherHost(each, views);
    port = each.api.port;
    const auto roundTrip = std::chrono::duration_cast<base::milliseconds>(
        each.roundTrip.value_or(std::chrono::microseconds(0)));
    timeout += cluster::slowLinkAllowance(std::min(roundTrip, cluster::longestRoundTrip));
  }
  try {
    std::unique_ptr<base::Stream> answered =
        co_await base::Stream::connectTcp(loop_, node.address, port, timeout);
  } catch (const base::ConnectionRefused&) {
    stands = true;
  } catch (const base::StreamError&) {
    stands = false;
  }
  stands = stands && !isElsewhere;
  auto known = hosts_.find(node.id);
  if (known == hosts_.end()) co_return;
  known->second.isLost = !stands;
  known->second.isAsked = false;
  known->second.askAt = loop_.now() + askAgainAfter;
  if (stands) co_return;
  for (const std::function<void()>& listener : listeners_) listener();
}

}  // namespace orchestrator
