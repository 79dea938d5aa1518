#pragma once

// A fake of `drover-volume run -- /restic` (storage/replication/supervisor.h), for the commands of
// storage/worker/repository.cc that save, list, copy, restore and forget snapshots. A repository is
// a list of snapshots. It has no locks or keys, and is never damaged.

#include "test/storage_faults/process.h"

namespace storage_faults {

// Returns restic's exit status.
base::Task<uint64_t> runFakeRestic(Process& process);

}  // namespace storage_faults
