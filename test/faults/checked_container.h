#pragma once

// A container that three nodes check: no fault of hosts or links makes it unhealthy while it
// serves, and all know soon when it no longer does, also without one of its observers.

#include <string>
#include <string_view>
#include <vector>

#include "base/fd.h"
#include "test/faults/scenario.h"

namespace faults {

class CheckedContainer : public Scenario {
 public:
  CheckedContainer(uint64_t seed, bool isVerbose, int hosts)
      : Scenario(seed, isVerbose, hosts, true) {}

  void run() override;

 private:
  std::string harm() const override;
  bool isWhole() override;

  void start();
  void fallIll();
  // Hosts that are up and show this health; and those that have themselves found it so.
  size_t showing(std::string_view health) const;
  std::vector<size_t> observing(bool isWell) const;

  size_t home_ = draw(machines_.size());
  std::string id_;
  base::Fd server_;  // none while it is ill
};

}  // namespace faults
