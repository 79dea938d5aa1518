#pragma once

// What one member promised and accepted of each object: the acceptor of CASPaxos. What it says it
// has is on the disk before it says so. Pure, but for the store that it may be given.

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "cluster/objects/object.h"

namespace cluster {

// By key.
using Slots = std::map<std::string, Slot>;

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;
  // Writes `slots` in one transaction, and deletes the empty ones. Returns false if that failed;
  // nothing has changed then.
  virtual bool keep(const Slots& slots) = 0;
};

class Acceptor {
 public:
  // What the store has from earlier. Without a store, nothing survives.
  void start(Slots slots, ObjectStore* store);

  // Nothing if nobody ever spoke of it. Valid until the next call that changes anything.
  const Slot* find(const std::string& key) const;
  const Slots& slots() const { return slots_; }

  enum class Answer { done, preempted, unwritable };
  // The first phase: whoever is done has promised to accept nothing below `ballot`.
  Answer promise(const std::string& key, const Ballot& ballot);
  // The second phase.
  Answer accept(const std::string& key, const Accepted& proposal);
  // Copies what another member has accepted and what was committed, each if it is higher than ours.
  // It is as if we had been asked late; that helps no proposal to a majority, since nobody is told.
  // False if the disk does not take it.
  // The slots of `dropped` are deleted first, in the same transaction.
  bool take(const Slots& slots, const std::set<std::string>& dropped = {});

  // Digests of what was accepted and committed, by which members compare what they have.
  static constexpr size_t bucketCount = 64;
  using Buckets = std::array<uint64_t, bucketCount>;
  static size_t bucketOf(const std::string& key);
  const Buckets& buckets() const { return buckets_; }
  uint64_t hash() const;

 private:
  // Whether they were kept.
  bool put(Slots slots);

  Slots slots_;
  Buckets buckets_{};
  ObjectStore* store_ = nullptr;
};

}  // namespace cluster
