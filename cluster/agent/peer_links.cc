// The connections to other nodes: their timeouts, and which nodes accept none.

#include "base/connection_refused.h"
#include "base/tcp.h"
#include "cluster/agent/running.h"
#include "cluster/slow_links.h"

namespace cluster {
namespace {

constexpr Time connectTimeout(1'000);
constexpr size_t idleConnections = 5;  // to a peer; as many come from there
// An idle connection that takes longer over a ping is given up for a new one.
constexpr base::milliseconds validationTimeout(250);
// A node that has not begun to respond after this time is probed. A request to a lost node thus
// fails within two seconds: this delay, one probe, and the shortest suspicion.
constexpr base::milliseconds answerPatience(200);
constexpr Time tryDownEvery(1'000);
// Longer than it takes to declare a node down.
constexpr Time unreachableAfter(8'000);

}  // namespace

void Agent::Running::listenNoMore(PeerLink& link) {
  if (!link.http) return;
  link.http->onSilence(answerPatience, nullptr);
  link.http->onIdleClosed(nullptr);
}

// The client may outlive the agent, so it owns what it needs.
base::Task<std::unique_ptr<base::Stream>> Agent::Running::connectPeer(
    base::Loop& loop, std::shared_ptr<NodeTrust> trust, NodeId id, PeerLink link) {
  Reach& reach = *link.reach;
  const Time began = loop.now().time_since_epoch();
  if (reach.down && began < reach.tryAt) throw base::StreamError("the node is down");
  reach.tryAt = began + tryDownEvery;
  reach.refused = false;
  std::unique_ptr<base::Stream> stream;
  try {
    const Time timeout = connectionTimeout(connectTimeout, reach.roundTrip, Time(0));
    stream = co_await base::Stream::connectTcp(loop, link.api.host(), link.api.port, timeout);
  } catch (const base::StreamError& error) {
    reach.refused = dynamic_cast<const base::ConnectionRefused*>(&error) != nullptr;
    if (!reach.down && !reach.failsSince) reach.failsSince = began;
    throw;
  }
  reach.failsSince.reset();
  base::resendSoon(stream->fd());
  const Time connected = loop.now().time_since_epoch();
  try {
    const Time timeout =
        connectionTimeout(reach.handshakeTimeout, reach.roundTrip, reach.handshakeTook);
    co_await stream->connectTls(trust->client(), std::string(id.text()), timeout);
  } catch (const base::StreamError& refused) {
    const Time now = loop.now().time_since_epoch();
    if (!reach.down) reach.handshakeTook = now - connected;
    link.ageFault->note(now, refused.what());
    throw;
  }
  reach.handshakeTook = loop.now().time_since_epoch() - connected;
  co_return stream;
}

std::shared_ptr<base::HttpClient> Agent::Running::clientFor(const NodeId& id) {
  const Member* member = membership.find(id);
  if (!member || id == self) return nullptr;
  Endpoint api{member->gossip.ip, member->apiPort};
  PeerLink& link = links[id];
  if (link.http && link.api != api) {
    listenNoMore(link);
    deferred.emplace_back([http = link.http] { http->cancelAll("the node has a new address"); });
    link = {};
  }
  link.reach->handshakeTimeout = handshakeTimeout(membership.living());
  if (!link.http) {
    link.api = api;
    link.http = std::make_shared<base::HttpClient>(
        agent.loop_, "droverd of node " + member->name + " (" + api.text() + ")",
        [&loop = agent.loop_, trust = trust, id, api, reach = link.reach, fault = link.ageFault] {
          return connectPeer(loop, trust, id, {api, nullptr, reach, fault});
        },
        base::HttpLimits(), idleConnections);
    link.http->validateIdleBy("/_ping", validationTimeout);
    auto look = [this, id] {
      membership.silent(now(), id);
      runDeferred();
    };
    link.http->onSilence(answerPatience, look);
    // Its host closes the connections of a process that ends.
    link.http->onIdleClosed(look);
  }
  return link.http;
}

void Agent::Running::updateLink(const Member& member) {
  if (!links.contains(member.id)) return;
  std::shared_ptr<base::HttpClient> http = clientFor(member.id);
  Reach& reach = *links.at(member.id).reach;
  reach.down = member.status == Status::failed;
  if (!reach.down) return;
  // A request that is retried now fails at once, without a connection attempt.
  reach.tryAt = now() + tryDownEvery;
  reach.failsSince.reset();
  reach.handshakeTook = Time(0);
  deferred.emplace_back([http = std::move(http)] { http->cancelAll("the node is down"); });
}

void Agent::Running::checkLinks() {
  slowestRoundTrip = Time(0);
  for (auto& [id, link] : links) {
    Reach& reach = *link.reach;
    const Member* member = membership.find(id);
    const bool isUp =
        member && (member->status == Status::alive || member->status == Status::suspect);
    reach.roundTrip = membership.usualRoundTrip(id);
    link.http->allowExtraTime(slowLinkAllowance(reach.roundTrip));
    if (isUp) slowestRoundTrip = std::max(slowestRoundTrip, reach.roundTrip);
    const bool fails = isUp && reach.failsSince;
    if (fails && !reach.isRetrying) retries.spawn(retryConnection(link));
    const bool isUnreachable =
        fails && now() >= reach.failsSince.value_or(now()) + unreachableAfter;
    if (std::exchange(link.isUnreachable, isUnreachable) == isUnreachable) continue;
    nodesChanged();
    if (isUnreachable)
      agent.log_.warn("node is up, but accepts no connections",
                      {{"node", id.text()}, {"address", link.api.text()}});
  }
  const Time extra = slowLinkAllowance(slowestRoundTrip);
  const AgentOptions& options = agent.options_;
  claims.setTimeouts(options.claims.answerWithin + extra,
                     std::max(options.claims.retryAfter, 3 * slowestRoundTrip));
  objects.setTimeouts(options.objects.answerWithin + 2 * extra,
                      std::max(options.objects.retryAfter, 3 * slowestRoundTrip));
}

// An established connection can pass a firewall that rejects new ones.
base::Task<> Agent::Running::retryConnection(PeerLink link) {
  link.reach->isRetrying = true;
  try {
    std::unique_ptr<base::HttpConnection> connection = co_await link.http->connect(true, true);
    link.http->giveBack(std::move(connection));
  } catch (const base::Unreachable& error) {
    agent.log_.debug("failed to connect to a node", {{"reason", error.what()}});
  }
  link.reach->isRetrying = false;
}

}  // namespace cluster
