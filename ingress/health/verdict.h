#pragma once

// Who checks a container, what one observer thinks of it, and what follows from what all of them
// think. Pure.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "cluster/types.h"
#include "labels/health_check.h"

namespace health {

// Of these nodes the container's own one and others, `count` in all if there are so many. The
// others rank by a hash of both names (rendezvous hashing: Thaler and Ravishankar, 1998), so that
// few change when nodes come and go.
std::vector<cluster::NodeId> observersOf(std::string_view container, const cluster::NodeId& own,
                                         const std::vector<cluster::NodeId>& up, size_t count);

// What one observer thinks, probe by probe.
class Opinion {
 public:
  // `isKnown`: the container ran long before we came. Then the first probe decides.
  explicit Opinion(bool isKnown) : isKnown_(isKnown) {}

  // Whether it is another opinion than before.
  bool take(bool passed, const labels::HealthCheck& check, base::Time now);

  // Nothing before the first one.
  std::optional<bool> isWell() const { return isWell_; }
  // Probes that failed one after the other.
  uint64_t failedInARow() const { return isPassing_ ? 0 : inARow_; }
  // Whether the last probes were of one mind with it: then the next one has time.
  bool isSettled() const { return isWell_ && *isWell_ == isPassing_; }

 private:
  uint64_t neededToBeWell(const labels::HealthCheck& check, base::Time now) const;

  bool isKnown_;
  std::optional<bool> isWell_;
  bool isPassing_ = false;  // the last probe
  uint64_t inARow_ = 0;     // of its kind
  uint64_t relapses_ = 0;
  base::Time relapsedAt_;
};

enum class Verdict { starting, healthy, unhealthy };
// As Docker writes them.
std::string_view nameOf(Verdict verdict);

// An observer's vote; nothing if it has none yet, or is not there.
using Vote = std::optional<bool>;
// `living`: how many observers are there. What most of these say; else what was said before.
// `mayStart`: the container is in its start period.
Verdict verdictOf(Verdict before, std::span<const Vote> votes, size_t living, bool mayStart);

}  // namespace health
