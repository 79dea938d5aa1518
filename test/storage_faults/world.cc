#include "test/storage_faults/world.h"

#include <cstdio>

#include "test/faults/virtual_time.h"

namespace storage_faults {

base::Task<Fault> World::step(std::string host, std::string what) {
  counts["points"]++;
  ledger.checkCopies();

  Fault fault = isBroken && isBroken(host, what) ? Fault::error : Fault::none;
  if (!armed_.empty() && armed_.begin()->first <= ++points_) {
    const Strike strike = std::move(armed_.extract(armed_.begin()).mapped());
    trace("FAULT at " + host + ": " + what);
    fault = strike(host);
  }

  const base::milliseconds latency(draw(100) == 0 ? 1 + draw(300) : 1 + draw(3));
  co_await base::sleepFor(loop, latency);
  if (draw(writesEvery) == 0) ledger.write();
  trace(host + ": " + what);
  co_return fault;
}

void World::arm(uint64_t skippedPoints, Strike strike) {
  armed_.emplace(points_ + skippedPoints + 1, std::move(strike));
}

void World::trace(const std::string& text) const {
  if (isVerbose_)
    std::printf("%8.3f  %s\n", static_cast<double>(faults::passed().count()) / 1000, text.c_str());
}

}  // namespace storage_faults
