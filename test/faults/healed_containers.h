#pragma once

// Containers that ask to be made again when their host is lost: in the end each is there once. None
// ever runs twice among the hosts that reach a majority, and a fenced one nowhere. With a step it
// is the one that heals which is lost after that, and others have to go on.

#include <map>
#include <string>
#include <vector>

#include "test/faults/scenario.h"
#include "workloads/orchestrator/model/container_labels.h"

namespace faults {

class HealedContainers : public Scenario {
 public:
  // 1: a container is to be made again; 2: it was; 3: all are told; 4: it has its name; 5: it was
  // started; 0: faults by chance; `flaps`: a host comes and goes every ten seconds.
  HealedContainers(uint64_t seed, bool isVerbose, int hosts, int step)
      : Scenario(seed, isVerbose, hosts), step_(step) {}
  static constexpr int steps = 5, flaps = -1;

  void run() override;

 private:
  struct Place {
    size_t machine;
    const test::LivingContainers::One* container;
  };

  std::string harm() const override;
  bool isWhole() override;

  void loseHealer();
  void flap();
  void meetFaults();
  void start(const std::string& name, size_t machine, bool isFenced);
  std::vector<Place> copies(const std::string& name) const;
  bool isWhole(const std::string& name) const;
  bool hasCome(const std::string& name) const;

  int step_;
  std::map<std::string, bool> names_;  // and whether it is fenced
};

}  // namespace faults
