#pragma once

// Restores what ClusterBackup has saved into this cluster: objects, then volumes, then services and
// containers. Whatever exists already is left alone, so it can be repeated. No container starts on
// an empty volume in place of one that had data.

#include <string>

#include "storage/home_duties.h"

namespace storage {

// `target` has the old cluster's key. With `takesOver`, this cluster continues the backups there.
base::Task<> restoreCluster(Site& site, Target target, bool takesOver, Job& job);

// The peer operation "restore-new": creates a volume on this node, and waits until a snapshot is
// restored into it. `volume` has the name, the definition, the restore and any labels.
std::string newVolumeRequest(const Volume& volume);
base::Task<std::string> restoreNewVolume(Site& site, Operations& operations, std::string request,
                                         Progress progress);

}  // namespace storage
