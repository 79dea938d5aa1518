#pragma once

// The progress of the images that a node receives. It publishes the record transfer/IMAGE for each
// transfer that takes longer than a second:
//
//   {"From":"web-1","Bytes":52428800,"Total":209715200}
//
// Total is 0 while it is not known.

#include <cstdint>
#include <string>

#include "cluster/nodes.h"
#include "cluster/records.h"

namespace orchestrator {

struct TransferProgress {
  uint64_t bytes = 0, total = 0;
};

std::string transferRecordOf(const std::string& image);
std::string encodeTransfer(const std::string& source, const TransferProgress& progress);

// Returns a sentence about the nodes that are receiving the image, or an empty string.
std::string describeTransfers(const cluster::Nodes& nodes, const cluster::Records& records,
                              const std::string& image);

}  // namespace orchestrator
