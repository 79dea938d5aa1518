#pragma once

// The phases of one instance: what the cluster's state and the provider's responses change. Pure.

#include <utility>

#include "operations/pools/facts.h"

namespace pools {

// The leader's observations that are not stored: since when each condition has held. A new leader
// starts them again, which only delays a decision.
class Timers {
 public:
  // Returns whether `holds` has been true in every pass for `seconds`.
  bool hasHeld(const std::string& key, bool holds, int64_t now, int64_t seconds);
  // Forgets the conditions that were not true in this pass.
  void endPass() { since_ = std::exchange(next_, {}); }

 private:
  std::map<std::string, int64_t> since_, next_;
};

// Changes the phase, and records the decision.
void enter(Pool& pool, Instance& instance, Phase phase, int64_t now, const std::string& reason);
// Returns a draining instance to service, and to the pool's size.
void cancelDrain(Pool& pool, Instance& instance, int64_t now, const std::string& reason);
// Follows the instance's node, and moves the instance on if its phase is over.
void advance(Pool& pool, Instance& instance, const Facts& facts, Timers& timers);

// Returns why the cluster cannot do without this live node, whatever it holds, or an empty string.
std::string whyIndispensable(const Facts& facts, const std::string& node);
// Returns why clients would keep sending requests to a drained node, or an empty string.
std::string whyStillInDns(const Facts& facts);

// The result of a call of `create` or `delete`.
struct Outcome {
  enum class Kind : uint8_t { done, throttled, failed };
  Kind kind = Kind::done;
  std::string error = {}, providerId = {}, address = {};
};
// Does nothing unless the instance is still in `phase`.
void applyOutcome(Pool& pool, const std::string& name, Phase phase, const Outcome& outcome,
                  int64_t now);

}  // namespace pools
