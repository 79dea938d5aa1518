#pragma once

// The home's side of a sync. It greets the receiver, reports "ready", and obeys these commands:
//
//   scan         sends the changes while the writers run; reports "scanned"
//   capture      spools the changes locally while they are paused; reports "captured"
//   commit N     ends the sync with the sequence number N; reports "committed"

#include <string>

#include "storage/replication/channel.h"
#include "storage/replication/scan.h"

namespace replication {

struct SendOptions {
  std::string tree;
  std::string workDirectory;  // for the index, the local spool and clones
  std::string indexName;      // empty if the index is not kept
  bool verifies = false;      // hashes all files on both sides
  uint64_t minFree = 0;       // percent
  ScanOptions scan = {};
  bool estimates = false;  // counts the changed bytes as "sent", and sends none
};

void send(const Channel& channel, const SendOptions& options);

}  // namespace replication
