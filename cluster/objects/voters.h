#pragma once

// The members that count for majorities, as the object `voters` has them: all that are in the
// cluster, dead ones included. Pure.

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cluster/objects/object.h"
#include "cluster/types.h"

namespace cluster {

class Voters {
 public:
  Voters() = default;
  // `members` in any order.
  explicit Voters(std::set<NodeId> members) : members_(std::move(members)) {}
  // Nothing if it is not what text() makes.
  static std::optional<Voters> parse(std::string_view text);

  std::string text() const;
  const std::set<NodeId>& members() const { return members_; }
  bool contains(const NodeId& id) const { return members_.contains(id); }

  // Whether those who `said` so are a majority of those that are not `gone`, which the operator
  // removed and which do not come back.
  bool isMajority(const std::set<NodeId>& said, const std::set<NodeId>& gone) const;
  bool operator==(const Voters&) const = default;

 private:
  std::set<NodeId> members_;
};

// Returns the first version of the object `voters`, as committed by `self`. `edit` is a random ID.
Slot firstVoters(const NodeId& self, const Voters& voters, uint64_t edit);

}  // namespace cluster
