#include "operations/diagnosis/peer_checks.h"

#include <algorithm>

namespace diagnosis {
namespace {

// A probe that is not acknowledged does not show which direction is blocked.
std::string openUdpPort(int port, const PeerFacts& peer) {
  return "allow UDP port " + std::to_string(port) + " in both directions between this node and " +
         peer.address + ", in the firewalls of the hosts and of the provider";
}

Findings checkPeer(const PeerFacts& peer, const PathSettings& settings) {
  using Way = overlay::ProbeTable::Way;
  Findings found;
  if (!peer.connectError.empty())
    found.push_back(failure("peer-api", "cannot connect to " + peer.name + ": " + peer.connectError,
                            "allow TCP port " + std::to_string(peer.apiPort) + " to " +
                                peer.address +
                                ", in the firewalls of that host and of the provider; if it has a "
                                "new address, run \"docker drover node set-address\" on it"));
  if (!peer.respondsToGossip)
    found.push_back(failure("gossip", peer.name + " does not respond to gossip datagrams",
                            openUdpPort(settings.gossipPort, peer)));
  if (settings.meshPort == 0) return found;
  if (peer.mesh == Way::closed)
    found.push_back(failure("mesh", "container traffic does not reach " + peer.name,
                            openUdpPort(settings.meshPort, peer)));
  if (peer.mesh == Way::unknown)
    found.push_back(warning("mesh", "the tunnel to " + peer.name + " has not been confirmed yet",
                            "run the check again in ten seconds"));
  if (peer.mesh == Way::narrow)
    found.push_back(failure("mtu", "large packets to " + peer.name + " are lost",
                            "set the MTU of the host's interface to that of the path"));
  return found;
}

}  // namespace

Findings checkPeers(const std::vector<PeerFacts>& peers, const PathSettings& settings) {
  Findings found;
  if (peers.empty()) return found;
  for (const PeerFacts& each : peers) append(found, checkPeer(each, settings));
  if (settings.loweredMtu > 0)
    found.push_back(warning("mtu",
                            "large packets were lost, so this node sends at most " +
                                std::to_string(settings.loweredMtu) + " bytes",
                            "set the MTU of the host's interface to that value, and recreate "
                            "networks that are older than the change"));
  Findings passed{ok("peer-api", "every other node accepts connections"),
                  ok("gossip", "every other node responds to gossip")};
  if (settings.meshPort != 0) {
    passed.push_back(ok("mesh", "container traffic reaches every other node"));
    if (!std::ranges::contains(found, "mesh", &Finding::check))
      passed.push_back(ok("mtu", "no path drops large packets"));
  }
  for (Finding& each : passed) {
    if (!std::ranges::contains(found, each.check, &Finding::check))
      found.push_back(std::move(each));
  }
  return found;
}

}  // namespace diagnosis
