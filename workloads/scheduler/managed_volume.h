#pragma once

// A volume whose place the cluster decides, whatever copies the engines have. storage/ provides
// these to placement, draining, failover and services.

#include <map>
#include <string>

namespace scheduler {

struct ManagedVolume {
  std::string home;       // a node's ID
  bool isShared = false;  // every node can mount it
  bool isHeld = false;    // it is being moved or restored, or is lost, so no container may use it
  bool failsOver = false;
  bool movesOnDrain = false;
  std::string standby = {};     // the name of the node that it would fail over to
  std::string whyItStays = {};  // why its last move failed
  bool isLost = false;          // its home no longer has its data
  bool operator==(const ManagedVolume&) const = default;
};
using ManagedVolumes = std::map<std::string, ManagedVolume, std::less<>>;  // by name

}  // namespace scheduler
