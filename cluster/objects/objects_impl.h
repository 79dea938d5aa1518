#pragma once

// The inside of Objects. objects.cc has messages, time and what is kept; objects_edits.cc the
// proposer's two phases; objects_voters.cc who counts; objects_sync.cc what is copied from others;
// objects_collection.cc the collection of tombstones.

#include <deque>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "cluster/neighbors.h"
#include "cluster/objects/acceptor.h"
#include "cluster/objects/object_wire.h"
#include "cluster/objects/objects.h"
#include "cluster/objects/voters.h"
#include "cluster/wire.pb.h"

namespace cluster {

class Objects::Impl {
 public:
  Impl(NodeId self, ObjectOptions options, uint64_t seed, Network& network,
       ObjectListener& listener);

  void start(Time now, Slots slots, ObjectStore* store);
  void found();
  void leave(Time now);
  bool hasLeft() const { return hasLeft_; }
  void setMembers(Time now, Members members);
  void setTimeouts(Time answerWithin, Time retryAfter) {
    options_.answerWithin = answerWithin;
    options_.retryAfter = retryAfter;
  }
  void create(Time now, const std::string& key, ObjectVersion first, Done done);
  // `next` without an index; `index` is the one that it replaces.
  void edit(Time now, const std::string& key, uint64_t index, ObjectVersion next, Done done);
  void receive(Time now, const NodeId& sender, const wire::Message& message);
  void tick(Time now);
  Time nextTick() const;
  const Acceptor& acceptor() const { return acceptor_; }
  // Returns the latest committed version that this member knows of, or nullptr.
  const Accepted* committed(const std::string& key) const;
  void each(std::string_view prefix, const ObjectService::TakeObject& take) const;
  // Those that are committed, and their index; none and 0 while we know of none.
  const Voters& voters() const { return voters_; }
  uint64_t generation() const { return generation_; }
  Tombstones tombstones() const;

 private:
  using Verdict = EditResult::Verdict;
  enum class Aim {
    create,
    edit,
    changeVoters,
    collect,  // an edit of `collected` that needs a promise from every member
    finish,   // what somebody proposed and perhaps did not bring to an end
  };
  enum class Phase {
    waiting,
    preparing,
    accepting,
    gathering,  // of voters: what those before have
    spreading,  // that, to the next ones
  };
  struct Proposal {
    Aim aim = Aim::edit;
    uint64_t index = 0;  // that it replaces
    ObjectVersion next;
    Done done;
    Time until{0};
    Time retryAt{0};

    Phase phase = Phase::waiting;
    uint64_t number = 0;  // of the questions whose answers count
    uint64_t votersIndex = 0;
    Voters voters;  // of this index
    int attempts = 0;
    Ballot ballot;
    std::set<NodeId> said;        // yes, in this phase
    std::set<NodeId> toldVoters;  // since they were behind
    Accepted best;                // that somebody had accepted
    Ballot bestCommitted;
    std::shared_ptr<const ObjectVersion> proposed;
    std::set<NodeId> gathered;  // from whom all was copied
    std::set<NodeId> copied;    // who has copied it
    bool mayBeIn = false;       // ours was proposed, and may be accepted in the end
    bool isFinishing = false;   // `proposed` is another's, and in conflict with ours
  };
  using Queue = std::deque<Proposal>;  // the first is under way
  struct Pull {
    uint64_t number = 0;
    uint64_t votersIndex = 0;  // that the other one has accepted at least
    uint64_t tell = 0;         // the number of the ObjectCopy that asked for it; 0: none
    uint64_t buckets = 0;      // that differ; 0: not known yet
    bool toldVoters = false;
    Time until{0};
  };
  struct Snapshot {
    NodeId from;
    uint64_t generation = 0;
    Time until{0};
    Slots slots = {};  // received so far

    std::string lastKey() const { return slots.empty() ? "" : slots.rbegin()->first; }
  };
  // What the complete snapshots of one generation have shown so far.
  struct Survey {
    uint64_t generation = 0;
    uint64_t votersIndex = 0;
    std::set<NodeId> sources = {};         // that had committed this version of the voters
    std::set<std::string> survivors = {};  // keys of this node that remain valid
  };

  // ---- what is kept
  // Copies these, as Acceptor::take does, and tells of what was committed.
  bool take(const Slots& slots);
  bool store(const Slots& slots, const std::set<std::string>& dropped);
  bool hasRoomFor(const Slots& slots) const;
  void holdInMemory(const Slots& slots);
  // Stores the versions that are held in memory. Returns false if the disk is still full.
  bool storeUnsaved();
  size_t capacityLeft() const;
  // A tenth of the capacity is for revocations, so that no workload can block them.
  size_t reserve() const { return options_.maxObjects / 10; }
  bool takeSlots(const google::protobuf::RepeatedPtrField<wire::ObjectSlot>& slots);
  void takeVoters(const wire::ObjectSlot& slot);
  void committedChanged(const std::string& key);
  void tellAll(const std::string& key, const Accepted& decided);
  wire::Message newMessage() const;
  ObjectLimits limits() const { return {options_.maxKey, options_.maxValue}; }
  uint64_t acceptedVoters() const;

  // ---- the acceptor's side
  wire::ObjectAnswer answer(const wire::ObjectAsk& ask);

  // ---- the proposer's side
  void enqueue(Time now, const std::string& key, Proposal proposal);
  void begin(Time now, const std::string& key);
  void ask(Time now, const std::string& key, const std::set<NodeId>& whom, bool withVoters);
  void askAgain(Time now, const std::string& key);
  std::set<NodeId> asked(const std::string& key, const Proposal& proposal) const;
  void answered(Time now, const NodeId& sender, const wire::ObjectAnswer& answer);
  void promised(const std::string& key, const NodeId& sender, const wire::ObjectAnswer& answer);
  void proceed(Time now, const std::string& key);
  void choose(Time now, const std::string& key);
  void chooseEdit(Time now, const std::string& key);
  void propose(Time now, const std::string& key, std::shared_ptr<const ObjectVersion> version);
  static Verdict lostTo(const Proposal& proposal, uint64_t index);
  void commit(Time now, const std::string& key);
  void preempted(Time now, Proposal& proposal, const wire::Ballot& by);
  void giveUp(Time now, const std::string& key);
  void finish(Time now, const std::string& key, Verdict verdict, uint64_t index);
  uint64_t draw() { return random_(); }

  // ---- who counts
  std::set<NodeId> wantedVoters() const;
  void followMembers(Time now);
  void confirmLeaving(Time now);
  void finishVoters(Time now);
  bool nextAreThere(const Proposal& proposal) const;
  Proposal* changing(Phase phase);
  void gather(Time now);
  void gathered(Time now, const NodeId& from);
  void spread(Time now);
  void copied(Time now, const NodeId& sender, const wire::ObjectAnswer& answer);

  // ---- what is copied
  void compare(Time now);
  void finishLeft(Time now);
  void answerCompare(const NodeId& sender, const wire::ObjectDigest& digest);
  void pull(Time now, const NodeId& from, uint64_t votersIndex, uint64_t tell);
  void sendDigest(const NodeId& to, const Pull& pull, bool withVoters);
  void answerDigest(const NodeId& sender, const wire::ObjectDigest& digest);
  void fillDelta(wire::ObjectDelta& delta, const wire::ObjectDigest& digest) const;
  void takeDelta(Time now, const NodeId& sender, const wire::ObjectDelta& delta);
  void pulled(Time now, const NodeId& from);

  // ---- collection of tombstones
  // Ballots and serial numbers of this generation are above this value.
  uint64_t counterFloor() const { return generation_ << 32; }
  void setOrigin(ObjectVersion& first);
  std::vector<NodeId> blockers() const;
  void collect(Time now);
  bool advance(const Slots& slots);
  void serveEarlierGeneration(const NodeId& sender, const wire::Message& message);
  void followLaterGeneration(Time now, const NodeId& sender, const wire::Message& message);
  void requestSnapshotPage(Time now);
  void finishSnapshot(Time now, const Snapshot& snapshot);
  bool surveyObjects(const Slots& snapshot);

  NodeId self_;
  ObjectOptions options_;
  std::mt19937_64 random_;
  Network& network_;
  ObjectListener& listener_;
  Acceptor acceptor_;
  Slots unsaved_;  // committed versions that the disk has refused; they are stored before any other
  Members members_;
  Voters voters_;
  uint64_t votersIndex_ = 0;
  std::map<std::string, Queue> queues_;
  std::map<uint64_t, std::string> byNumber_;
  uint64_t lastNumber_ = 0;
  bool isLeaving_ = false;
  bool hasLeft_ = false;
  Time followSince_{0};
  uint64_t followedIndex_ = 0;  // of the voters since then
  Time followAt_ = Time::max();

  std::map<std::string, Ballot> left_;  // accepted and not committed when we last looked, by key
  std::map<NodeId, Pull> pulls_;
  ComparisonScope comparisons_;
  Time compareAt_ = Time::max();
  std::optional<Time> missedUntil_;  // when we last were among too few to hear of decisions
  // Members that are reachable again, and when the last one returned. They may have created
  // objects beyond a partition, such as revocations, so comparisons go to them for a while.
  std::set<NodeId> returned_;
  Time returnedAt_{0};

  uint64_t generation_ = 0;  // the committed index of `collected`
  uint64_t lastSerial_ = 0;  // of the objects that this node created
  uint64_t collected_ = 0;
  std::optional<Snapshot> snapshot_;
  Survey survey_;
};

}  // namespace cluster
