#pragma once

// Hosts that form a cluster and can lose their power, their droverd and their links: each has an
// engine with containers that live, and the whole of droverd in front of it. All live in one thread
// and in virtual time, each on a loop of its own.

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "test/cluster_house.h"
#include "test/faults/links.h"
#include "test/living_containers.h"
#include "test/stage.h"

namespace faults {

struct Machine {
  std::string address;
  test::Stage stage;
  std::optional<test::Host> host;
  std::optional<test::LivingContainers> containers;
  bool hasPower = true;
  std::chrono::hours dateSkew{0};
  // Since when its droverd runs and reaches most others, in virtual time.
  std::optional<std::chrono::milliseconds> inMajoritySince;
  std::vector<std::string> endedByPowerLoss;  // names of containers

  ~Machine() { stage.cancel(); }
  bool isUp() const { return hasPower && host->droverd; }
};

class Machines {
 public:
  // With `hasMesh` networks span hosts, as far as records go.
  Machines(int count, bool hasMesh);

  size_t size() const { return all_.size(); }
  Machine& operator[](size_t number) { return *all_[number]; }
  const std::vector<std::unique_ptr<Machine>>& all() const { return all_; }

  // Its containers end with it; those with a restart policy run again when it is back.
  void powerOff(size_t number);
  void powerOn(size_t number);
  // As kill -9 does. Containers go on.
  void killDroverd(size_t number);
  void startDroverd(size_t number);
  void cut(size_t one, size_t other);
  void mend(size_t one, size_t other);
  // Nobody lacks anything any more.
  void restoreAll();

  // Lives on until it holds, no longer than that. Whether it does.
  bool until(const std::function<bool()>& holds, std::chrono::milliseconds within);
  void live(std::chrono::milliseconds time);

 private:
  void noteMajority();
  void turn();
  bool runAll();

  Links links_;
  std::vector<std::unique_ptr<Machine>> all_;
  int busy_ = 0;  // rounds since time went on
};

}  // namespace faults
