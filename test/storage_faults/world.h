#pragma once

// What the fakes of one seed share, and the points at which they fail. Each request to an engine
// and each step of a worker is such a point, because that is where the jobs await.

#include <functional>
#include <random>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/task.h"
#include "test/storage_faults/disks.h"
#include "test/storage_faults/ledger.h"

namespace storage_faults {

enum class Fault {
  none,
  error,        // instead of the effect
  lostResponse  // a request has its effect, and a process dies
};

class World {
 public:
  World(uint64_t seed, bool isVerbose) : random_(seed), isVerbose_(isVerbose) {}

  // Returns a number below `limit`.
  uint64_t draw(uint64_t limit) { return random_() % limit; }

  // Takes a little time, in which the containers may write, and returns the fault of this point.
  base::Task<Fault> step(std::string host, std::string what);

  // Calls `strike` with the host of a later point. A crash that it causes precedes the effect.
  using Strike = std::function<Fault(const std::string& host)>;
  void arm(uint64_t skippedPoints, Strike strike);
  void disarm() { armed_.clear(); }
  // Each point for which this is set and returns true fails.
  std::function<bool(const std::string& host, const std::string& what)> isBroken;

  // Prints a line of the trace.
  void trace(const std::string& text) const;
  bool isVerbose() const { return isVerbose_; }

  base::Loop loop;  // of the fakes and the clients
  Counts counts;
  Disks disks;
  Ledger ledger{disks, counts};
  uint64_t writesEvery = 1;  // points, on average
  // The payload of a fake change stream is an index into this list.
  std::vector<Content> streamed;

 private:
  std::mt19937_64 random_;
  bool isVerbose_;
  uint64_t points_ = 0;
  std::multimap<uint64_t, Strike> armed_;  // by point
};

}  // namespace storage_faults
