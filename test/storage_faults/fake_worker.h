#pragma once

// A fake of drover-volume (storage/replication/main.cc). It has the real status lines and command
// frames. Its change stream sends a whole tree as one number, and has no suspect or skipped files
// and no verification. Its estimates are 0. test/replication covers the real program.

#include "test/storage_faults/process.h"

namespace storage_faults {

// Runs the process to its last status line, or until it is killed.
base::Task<> runFakeWorker(Process& process);

}  // namespace storage_faults
