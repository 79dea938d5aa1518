#pragma once

// Writes a snapshot as a tar archive, or one of its files as it is.

#include <functional>
#include <string>

#include "storage/jobs/restore_sources.h"

namespace storage {

// `path` is relative to the volume's root.
base::Task<> exportSnapshot(Site& site, RestoreSource source, std::string path, Exec::Sink sink);

}  // namespace storage
