#pragma once

// The faults of whole hosts, each of which is repaired after a random time.

#include <list>

#include "test/storage_faults/hosts.h"

namespace storage_faults {

class Outages {
 public:
  // Both must outlive it.
  Outages(World& world, Hosts& hosts) : world_(world), hosts_(hosts) {}

  // A host has one outage at a time, so these do nothing to one that has another. In particular,
  // no host is cut off while its droverd is down: nothing would fence its containers.
  void killDroverd(Host& host);
  void powerOff(Host& host);
  void disconnect(Host& host);
  // The host returns without the files of one volume or of all, or without its engine's whole
  // directory. droverd's state is on another disk. It happens once in a seed.
  void loseDisk(Host& host, const std::string& volume);

  void repairAll();
  bool areOver() const { return active_.empty(); }
  bool hasLostContainers() const { return hasLostContainers_; }

 private:
  struct Outage {
    Host& host;
    bool allowsFailover;
    std::function<void()> repair;
    std::unique_ptr<base::Timer> timer;
  };

  bool begin(Host& host, const std::string& kind, bool allowsFailover,
             std::function<void()> repair);
  void end(Host& host);
  void tellLedger();

  World& world_;
  Hosts& hosts_;
  std::list<Outage> active_;
  bool hasLostDisk_ = false, hasLostContainers_ = false;
};

}  // namespace storage_faults
