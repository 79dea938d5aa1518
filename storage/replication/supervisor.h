#pragma once

// Runs restic in a worker. The first frame on stdin holds its environment, so that no secret is in
// an argument or in the engine's records. restic is stopped when stdin ends, as it does when
// droverd cancels the job or dies, and when the disk is nearly full.

#include <string>
#include <vector>

#include "storage/replication/channel.h"

namespace replication {

struct SuperviseOptions {
  std::string store;         // has the local repository and the locks; empty if there is none
  std::string directory;     // to run in
  bool isExclusive = false;  // no other job may use the local repository
  bool readsTree = false;    // the replica must not change meanwhile
  uint64_t minFree = 0;      // percent of the store's disk
  std::vector<std::string> command;
  bool passesInput = false;  // to a feed() that the command starts
};

// Reports "started" once it has the locks, and returns the command's exit status.
//
// The frames before the command "start" have the form NAME=VALUE. A name that starts with a slash
// is a file, to which the value is appended.
int supervise(const Channel& channel, const SuperviseOptions& options);

// The command of restic's --stdin-from-command. It writes the frames of data that follow "start" to
// stdout, and throws unless they end with the frame `end`. restic then saves no snapshot.
void feed();

}  // namespace replication
