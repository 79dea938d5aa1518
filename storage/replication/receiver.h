#pragma once

// The replica's side of a sync:
//
// 1. It reports "state", and waits for the command "begin N", which decides a prepared commit.
// 2. It answers the sender's greeting, with an index of the tree if the sender's is out of date.
// 3. It stores passes until the commit, and reports "prepared".
// 4. It waits for the command "apply", and reports "applied".

#include "storage/replication/channel.h"
#include "storage/replication/replica.h"

namespace replication {

void receive(const Channel& channel, Replica& replica, uint64_t epoch);

// Reports "state", with the sequence numbers and the ages of the commits.
void reportState(const Channel& channel, const ReplicaState& state);

}  // namespace replication
