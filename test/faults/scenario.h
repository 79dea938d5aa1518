#pragma once

// A cluster of machines to which a seed does harm, and how it is watched and judged. What runs
// on it is for those that derive from it.

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <random>
#include <string>

#include "test/faults/machines.h"

namespace faults {

class Scenario {
 public:
  Scenario(uint64_t seed, bool isVerbose, int hosts, bool hasMesh = false)
      : random_(seed), isVerbose_(isVerbose), machines_(hosts, hasMesh) {}
  Scenario(const Scenario&) = delete;
  Scenario& operator=(const Scenario&) = delete;
  virtual ~Scenario() = default;

  // Throws what is wrong.
  virtual void run() = 0;
  // What there is, for people; if it is to be verbose, with the logs.
  virtual std::string state();

 protected:
  // What must never be, as long as it is; empty if all is well.
  virtual std::string harm() const { return {}; }
  // Whether all is as it was asked for.
  virtual bool isWhole() = 0;

  // Until a new member's claims need nobody else than those of old ones.
  void growOld();
  // Meanwhile faults end whose time has come. Throws when there is harm.
  void live(std::chrono::milliseconds time);
  // Until all is whole for ten seconds. Throws when it is not `within` that time, and when there is
  // harm.
  void settle(std::chrono::milliseconds within);
  // The one that heals, and drives services: of those that are up the one with the least id.
  size_t leader() const;
  // So many faults that overlap, and their ends. With `endsDroverds` droverds are killed as well.
  void strike(size_t faults, bool endsDroverds);
  // Of some hosts, in every other seed: by an hour, forward or back again.
  void jumpClocks();
  // Everything that is broken.
  void repair();

  size_t draw(size_t below) { return random_() % below; }
  void tell(const std::string& what) const;

  std::mt19937_64 random_;
  bool isVerbose_;
  Machines machines_;

 private:
  void strikeOnce(bool endsDroverds);

  const bool hasBadClocks_ = draw(2) == 0;
  std::multimap<std::chrono::milliseconds, std::function<void()>> repairs_;  // by their time
};

}  // namespace faults
