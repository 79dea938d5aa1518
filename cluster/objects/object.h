#pragma once

// What one member has of an object of the cluster as a whole. Each object is a register of CASPaxos
// (Rystsov: "CASPaxos: Replicated State Machines without logs", 2018).

#include <compare>
#include <cstdint>
#include <memory>
#include <string>

#include "cluster/object_service.h"
#include "cluster/types.h"

namespace cluster {

// Orders the attempts to write an object. No two members ever use the same one.
struct Ballot {
  uint64_t counter = 0;  // 0: none
  NodeId node;
  auto operator<=>(const Ballot&) const = default;
};

// A version and the ballot under which it was proposed; no version without a ballot.
struct Accepted {
  Ballot ballot;
  std::shared_ptr<const ObjectVersion> version;

  uint64_t index() const { return version ? version->index : 0; }
};

// What one member has of one object.
struct Slot {
  Ballot promised;     // what is below is not accepted any more
  Accepted accepted;   // by the highest ballot so far; perhaps nobody else has it
  Accepted committed;  // a majority has it; never above `accepted`

  bool isEmpty() const { return promised.counter == 0; }
  bool isTombstone() const { return committed.version && committed.version->deleted; }
};

// Who counts for majorities is an object, too.
constexpr const char* votersKey = "voters";
// The last collection of tombstones (objects_collection.cc).
constexpr const char* collectedKey = "collected";

inline bool isInternalKey(const std::string& key) {
  return key == votersKey || key == collectedKey;
}

}  // namespace cluster
