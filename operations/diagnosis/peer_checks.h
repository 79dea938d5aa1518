#pragma once

// The checks of `doctor` on the paths from one node to each other node. Pure.

#include <cstdint>
#include <string>
#include <vector>

#include "operations/diagnosis/finding.h"
#include "overlay/datapath/probe_table.h"

namespace diagnosis {

struct PeerFacts {
  std::string name, address;
  uint16_t apiPort = 0;
  std::string connectError = "timed out";  // of a new TLS connection; empty if it succeeded
  bool respondsToGossip = false;
  overlay::ProbeTable::Way mesh = overlay::ProbeTable::Way::unknown;
};

struct PathSettings {
  uint16_t gossipPort = 0;
  int meshPort = 0;         // 0 without overlay networks
  uint32_t loweredMtu = 0;  // to which this node has lowered its packets after losses, or 0
};

Findings checkPeers(const std::vector<PeerFacts>& peers, const PathSettings& settings);

}  // namespace diagnosis
