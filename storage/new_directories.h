#pragma once

// Restores a snapshot into a directory of this host that has no files yet.

#include <string>

#include "storage/operations.h"

namespace storage {

// Creates the directory of `volume` on this node if it is missing, and gives `volume` its name and
// place here. Returns whether the directory has files. Throws base::ApiError.
base::Task<bool> placeDirectory(Site& site, Volume& volume);

// At the source's own path and node name, the directory continues the source's policy and backups.
base::Task<> restoreToPath(Site& site, Operations& operations, RestoreSource source,
                           std::string path, Job& job);

}  // namespace storage
