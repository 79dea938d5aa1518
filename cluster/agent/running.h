#pragma once

// All that lives while an agent is in a cluster: the automata (membership, state, claims, objects),
// with the sockets and timers that drive them, and the ways to the other nodes. For the agent's own
// files.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "base/loop.h"
#include "base/task.h"
#include "cluster/agent/agent.h"
#include "cluster/agent/first_sync.h"
#include "cluster/agent/remembered_environments.h"
#include "cluster/ca/node_trust.h"
#include "cluster/node_record.h"
#include "cluster/nodes.h"
#include "cluster/objects/objects.h"
#include "cluster/state/seen.h"
#include "cluster/transport/packet_seal.h"
#include "cluster/transport/peer_network.h"
#include "cluster/wire.pb.h"

namespace cluster {

// Versions of our records are reserved on the disk in blocks of so many.
constexpr uint64_t versionBlock = 1'000'000;

std::vector<Secret> secrets(const std::vector<std::string>& keys);

struct Agent::Running : MembershipListener, StateListener, ClaimWorld, ObjectListener, ObjectStore {
  // A claim or an edit that somebody waits for.
  template <class Outcome>
  struct Pending {
    std::optional<Outcome> result;
    base::Event decided;

    void decide(const Outcome& outcome) {
      if (!result) result = outcome;
      decided.fire();
    }
  };
  // When, and in what words, a certificate was last refused for its age, the other's or ours.
  struct AgeFault {
    std::optional<Time> at;
    std::string why;
    void note(Time now, const std::string& reason);
  };
  // To a node's droverd.
  // Whether a node is known to have failed: then nobody waits for it. Now and then somebody tries
  // all the same, since one that missed a change of the gossip keys can be reached in no other way.
  struct Reach {
    bool down = false;
    Time tryAt{0};
    bool refused = false;  // by its host, when we tried last
    Time handshakeTimeout{0}, handshakeTook{0}, roundTrip{0};
    std::optional<Time> failsSince;  // every connection has failed since then, although it is up
    bool isRetrying = false;
  };
  struct DecodedNode {
    uint64_t version = 0;
    NodeRecord record;
  };
  struct PeerLink {
    Endpoint api;
    std::shared_ptr<base::HttpClient> http;
    std::shared_ptr<Reach> reach = std::make_shared<Reach>();
    std::shared_ptr<AgeFault> ageFault = std::make_shared<AgeFault>();
    bool isUnreachable = false;  // see NodeView
  };

  Running(Agent& owner, ClusterConfig clusterConfig, NodeId id, const NodeAddresses& where,
          uint64_t session, uint64_t startVersion);
  ~Running() override;

  Time now() const { return agent.loop_.now().time_since_epoch(); }
  // Hands a message of another node to whom it is for.
  void receive(const NodeId& sender, std::optional<Endpoint> from, const wire::Message& message);
  // Asks by datagram whether that node would answer a GET of `target` as it did when it gave `tag`.
  // False if it is better asked over HTTP.
  bool askFreshness(const NodeId& node, uint64_t number, const std::string& target,
                    const std::string& tag);
  // Does what the automata asked for and must not be done within them, and sets the timer for what
  // they do next. Ends every entry from outside.
  void runDeferred();
  // All that have not left, and we ourselves; kept until one of them changes.
  const std::vector<Node>& nodes();
  // What a node publishes of itself, decoded once; nullptr if it does not.
  const DecodedNode* nodeRecord(const NodeId& id) const;
  void nodesChanged();
  // Publishes a record of ours.
  void put(const std::string& key, std::string value, bool confidential = false);
  void membersChanged();
  // Sees whether our clock is the odd one.
  void compareClocks();
  // This node is none of the cluster's any more.
  void takeRemoval(const NodeId& id);
  // Copies the objects of a random peer, repeatedly until `firstSync` is over.
  void syncObjects();

  // ---- peer_links.cc
  // Returns the client for a node, or nullptr for this node and for an unknown one.
  std::shared_ptr<base::HttpClient> clientFor(const NodeId& id);
  // Adapts the timeouts to the round trips, and finds the unreachable nodes. Call it every second.
  void checkLinks();

  // ---- agent_environments.cc
  // Returns the node's record `environment`. Without one, it returns what follows from the node's
  // label or is remembered, and nullptr if nothing is known.
  const Record* environmentRecordOf(const NodeId& id);
  bool sharesEnvironment(const NodeId& id);
  // Unless the cluster `isDivided`, a member about which nothing is known is in `default`.
  RememberedEnvironments::Ids memberEnvironments(bool isDivided);
  void rememberEnvironments();

  // ---- MembershipListener
  void memberChanged(const Member& member, std::optional<Status> before) override;
  void memberForgotten(const NodeId& id) override;
  void cloneSeen(const Member& clone) override;
  void refused(const NodeId& sender, const std::string& why) override;
  // ---- StateListener
  void recordChanged(const NodeId& owner, const std::string& key, const Record& record) override;
  void recordErased(const NodeId& owner, const std::string& key) override;
  void recordsRefused(const NodeId& owner, const std::string& why) override;
  // ---- ClaimWorld
  std::optional<Holding> holding(const std::string& key) const override;
  uint64_t versionOf(const NodeId& owner) const override;
  bool isAway(const NodeId& member) const override;
  // ---- ObjectListener, ObjectStore
  void objectChanged(const std::string& key, const ObjectVersion& version) override;
  bool keep(const Slots& slots) override;

  Agent& agent;
  ClusterConfig config;
  NodeId self;
  NodeAddresses addresses;
  uint64_t reservedUntil;
  std::vector<std::function<void()>> deferred;
  std::map<NodeId, PeerLink> links;
  std::optional<std::vector<Node>> knownNodes;
  std::map<NodeId, DecodedNode> decodedNodes;
  std::vector<std::shared_ptr<Pending<ClaimResult>>> claimsPending;
  std::vector<std::shared_ptr<Pending<EditResult>>> editsPending;
  std::shared_ptr<NodeTrust> trust;
  PacketSeal seal;
  PeerNetwork network;
  Membership membership;
  State state;
  GrantLog grantLog;
  Claims claims;
  Objects objects;
  base::Timer timer;
  base::Timer rotationTimer;
  base::Timer saveTimer;
  base::Timer syncTimer;
  const Time startedAt = now();
  FirstSync firstSync{startedAt};
  RememberedEnvironments remembered;
  bool hasRemembered = !remembered.stored().empty();
  bool isMemberChangePending = false;
  std::set<NodeId> saved;    // members that were on disk at some time
  LatelyChanged lately;      // owners of records
  uint64_t toldHash = 0;     // of the state, when those who wait for records were last woken
  Time slowestRoundTrip{0};  // to a node that is up
  base::Scope retries{[](const std::exception_ptr&) {}};

 private:
  void updateLink(const Member& member);
  base::Task<> retryConnection(PeerLink link);
  // Of what becomes of it we do not want to hear any more.
  static void listenNoMore(PeerLink& link);
  static base::Task<std::unique_ptr<base::Stream>> connectPeer(base::Loop& loop,
                                                               std::shared_ptr<NodeTrust> trust,
                                                               NodeId id, PeerLink link);
  Member ourselves(uint64_t session) const;
  MembershipOptions membershipOptions() const;
  StateOptions stateOptions() const;
  PeerNetwork::Hooks hooks();
  void tellClone(const NodeId& id, const PeerNetwork::Copy& to, const Endpoint& other);
  void receiveFreshness(const NodeId& sender, const Endpoint& from, const wire::Message& message);
  void isCloned(const std::string& other);
  void wasRemoved(const NodeId& by);
  void saveMembers();
  void nodeRecordChanged(const NodeId& owner, const Record& record);
};

}  // namespace cluster
