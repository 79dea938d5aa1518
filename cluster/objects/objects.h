#pragma once

// Objects of the cluster as a whole: networks, services, secrets, configs. They outlive the node
// that made them: every member keeps all of them, and an edit counts once a majority of all voters
// has it on the disk. An edit names the index that it replaces, and nobody else's edit comes in
// between (compare and set). An automaton as membership is.
//
// Each object is a register of CASPaxos (object.h, acceptor.h). Its key is never used for another
// object, so that a new one may be made without asking: nobody else can make another. Who counts is
// the object `voters` (voters.h), which follows the membership. Every question says the voters'
// index by which its asker counts. Voters are changed in three steps, so that what those before had
// decided is known to a majority of the next ones:
// - A majority of those before accepts the next ones, and from then on refuses who counts by the
//   old ones. What they had decided is all there is.
// - Whoever changes them copies what that majority has.
// - A majority of the next ones copies it from there. Then the change is committed, and counts.
// Members that the operator removed do not count from then on: he says that they are gone.
//
// An erased object leaves a tombstone until all members agree to collect it
// (objects_collection.cc).

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "cluster/network.h"
#include "cluster/object_service.h"
#include "cluster/objects/acceptor.h"
#include "cluster/objects/object.h"
#include "cluster/types.h"

namespace cluster {

struct ObjectOptions {
  Time answerWithin{2'000};  // then an edit ends without a majority
  Time retryAfter{250};      // those that have not answered are asked again
  Time compareEvery{2'000};  // what we have, with a random member
  Time votersAfter{1'000};   // membership has changed: the first of the living changes the voters
  size_t maxKey = 512;
  size_t maxValue = 1024 * 1024;
  size_t maxObjects = 100'000;
  size_t collectAt = 1'000;      // tombstones that start a collection
  size_t maxDelta = 256 * 1024;  // bytes of values in one answer
};

// Told from within the automaton's functions; must not call back into it.
class ObjectListener {
 public:
  virtual ~ObjectListener() = default;
  // A majority has this version. Versions may be skipped, but never go back. If a member
  // missed an erasure whose tombstone was collected, it reports a tombstone whose `edit` is 0.
  virtual void objectChanged(const std::string& key, const ObjectVersion& version) = 0;
};

class Objects {
 public:
  using Done = std::function<void(const EditResult&)>;

  // All must outlive it.
  Objects(NodeId self, ObjectOptions options, uint64_t seed, Network& network,
          ObjectListener& listener);
  ~Objects();

  // `slots`: what `store` has from earlier processes. Without a store, nothing survives.
  void start(Time now, Slots slots, ObjectStore* store);
  // Of the first node of a new cluster: it alone counts.
  void found();
  // This member is about to leave: asks the others not to count it any more.
  void leave(Time now);
  // Whether they do not, and a majority of them knows that.
  bool hasLeft() const;
  struct Members {
    std::set<NodeId> counting;          // all but those that left or were removed
    std::map<NodeId, Endpoint> living;  // those of them that are not failed; to their UDP ports
    std::set<NodeId> removed;           // by the operator
    bool operator==(const Members&) const = default;
  };
  void setMembers(Time now, Members members);
  // Replaces the options of the same names.
  void setTimeouts(Time answerWithin, Time retryAfter);

  // ---- `done` is called once, perhaps before this returns
  // A new object under a key that is used for no other, ever. Without a majority it is made all the
  // same, and told to the others as they come back; `done` then names the silent ones.
  void create(Time now, const std::string& key, std::string value, bool confidential, Done done);
  // In place of the version of this index; 0: it is created if the key has no version or tombstone.
  void edit(Time now, const std::string& key, uint64_t index, std::string value, Done done);
  void erase(Time now, const std::string& key, uint64_t index, Done done);

  // ---- what a majority has, as far as it is known here
  // Nothing if there is no such object, or no more. Valid until the next call that changes
  // anything.
  const ObjectVersion* find(const std::string& key) const;
  // For each whose key begins with `prefix`, by key.
  void each(std::string_view prefix, const ObjectService::TakeObject& take) const;
  // Of all that is known here, to compare members by.
  uint64_t hash() const;
  // Those that count; none while we know of none.
  std::set<NodeId> voters() const;
  // Returns the number of collections that this member has applied.
  uint64_t generation() const;
  struct Tombstones {
    size_t stored = 0;
    uint64_t collected = 0;  // by this process
  };
  Tombstones tombstones() const;

  // Messages whose body is one of objects'; others are left alone.
  void receive(Time now, const NodeId& sender, const wire::Message& message);
  void tick(Time now);
  Time nextTick() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cluster
