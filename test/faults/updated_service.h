#pragma once

// A service that is updated while hosts fail, or while the one that drives it dies: in the end its
// tasks are those that its spec asks for, and while only drivers die never more of them are down
// than an update may take.

#include <string>

#include "test/faults/scenario.h"

namespace faults {

class UpdatedService : public Scenario {
 public:
  using Scenario::Scenario;

  void run() override;
  std::string state() override;

 private:
  std::string harm() const override;
  bool isWhole() override;

  void loseDrivers();
  void meetFaults();
  // By way of any machine that takes it.
  void update();
  bool isPausedByPowerLoss();
  std::string spec() const;
  // Tasks that run where there is power; of the present spec alone, if asked.
  size_t running(bool ofPresent) const;

  size_t least_ = 0, most_ = 1'000;  // that may run
  size_t replicas_ = 6;
  int revision_ = 1;
  bool startsFirst_ = false;
};

}  // namespace faults
