#pragma once

// Creates volumes from snapshots.

#include <string>
#include <vector>

#include "storage/operations.h"

namespace storage {

// Returns the request of the peer operations "adopt" and "restore-new". `volume` has the name, the
// definition, the restore and any labels.
std::string newVolumeRequest(const Volume& volume);
// Whether it was created for a restore that has not written it yet.
bool isAwaitingData(const Volume& volume);
// Returns a volume that continues `old` under its name, with its labels and its backups.
Volume successorOf(const Volume& old);

// The peer operation "restore-new": creates a volume on this node, and waits until a snapshot is
// restored into it. A device or a host directory that has files keeps them, unless its real path is
// below `restoredPath`.
base::Task<std::string> restoreNewVolume(Site& site, Operations& operations, std::string request,
                                         Progress progress, std::string restoredPath = {});
// The peer operation "restore-nested": the same for a directory inside one that the caller has just
// restored at `restoredPath`, so that its files are those of the outer backup.
std::string nestedDirectoryRequest(const Volume& volume, const std::string& restoredPath);
base::Task<std::string> restoreNestedDirectory(Site& site, Operations& operations,
                                               std::string request);
bool hasKeptFiles(std::string_view response);
std::string keptFilesWarning(const std::string& name, const std::string& snapshot);

// Restores the first source into a new volume `name`. If that is the name of the removed volume,
// the other sources get their names again too.
base::Task<> restoreUnderName(Site& site, Operations& operations,
                              std::vector<RestoreSource> sources, std::string name, Job& job);

}  // namespace storage
