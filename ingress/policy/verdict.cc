#include "ingress/policy/verdict.h"

#include <algorithm>

namespace policy {
namespace {

bool names(const Allowance& allowance, const Peer& peer) {
  switch (allowance.kind) {
    case Allowance::Kind::selector:
      return peer.workload && peer.workload->matches(allowance.selector);
    case Allowance::Kind::subnet:
      return allowance.subnet.contains(peer.address);
    case Allowance::Kind::internet:
      return peer.isInternet;
    case Allowance::Kind::all:
      break;
  }
  return true;
}

// Returns the node that has the address, also on one of this node's bridges.
std::optional<cluster::NodeId> nodeAt(const Snapshot& snapshot, const overlay::Address& address) {
  for (const auto& [node, addresses] : snapshot.nodeAddresses) {
    if (addresses.contains(address)) return node;
  }
  for (const auto& [id, network] : snapshot.networks) {
    if (std::ranges::contains(network->pools, address, &overlay::Pool::gateway))
      return snapshot.self;
  }
  const auto isGateway = [&address](const overlay::Subnet& each) { return each.at(1) == address; };
  return std::ranges::any_of(snapshot.localBridges, isGateway) ? std::optional(snapshot.self)
                                                               : std::nullopt;
}

}  // namespace

bool isInternet(const std::vector<overlay::Subnet>& inside, const overlay::Address& address) {
  return std::ranges::none_of(inside,
                              [&address](const auto& each) { return each.contains(address); });
}

bool isMulticast(const overlay::Address& address) {
  const std::optional<overlay::Subnet> all =
      overlay::Subnet::parse(address.bits == 32 ? "224.0.0.0/3" : "ff00::/8");
  return all && all->contains(address);
}

Verdict verdictOf(std::string direction, const SharedRule& rule, const Peer& peer,
                  const Port& port) {
  Verdict verdict{std::move(direction), rule.get()};
  if (!rule) return verdict;
  const auto found = std::ranges::find_if(rule->allowances, [&](const Allowance& each) {
    return each.covers(port) && names(each, peer);
  });
  if (found != rule->allowances.end()) verdict.allowedBy = &*found;
  return verdict;
}

const Publisher* publisherAt(const Snapshot& snapshot, const Publishers& publishers,
                             const overlay::Address& address, const Port& port) {
  const auto all = publishers.find(port);
  const std::optional<cluster::NodeId> node =
      all == publishers.end() ? std::nullopt : nodeAt(snapshot, address);
  if (!node) return nullptr;
  const Publisher* found = nullptr;
  for (const Publisher& each : all->second) {
    const bool isThere = each.workload->host == *node;
    if (each.isLive && each.published.address.value_or(address) == address &&
        (isThere || (each.isShared && !found)))
      found = &each;
  }
  return found;
}

std::vector<Verdict> verdictsOf(const Peer& source, const Peer& destination, const Port& port,
                                const Endpoint* receiver, const Publisher* publisher) {
  std::vector<Verdict> verdicts;
  if (source.workload) verdicts.push_back(verdictOf("to", source.workload->to, destination, port));
  if (receiver) verdicts.push_back(verdictOf("from", receiver->from, source, port));
  if (!publisher) return verdicts;
  if (source.workload)
    verdicts.push_back(verdictOf("from", publisher->workload->from, source,
                                 {port.protocol, publisher->published.inner}));
  verdicts.push_back(verdictOf("publish", publisher->allow, source, port));
  return verdicts;
}

}  // namespace policy
