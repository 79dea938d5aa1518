#pragma once

// A bind mount can lead into a protected directory, or out of it, through a symbolic link. The
// directory's object lists such mounts, so that every node can tell which containers use it.

#include "storage/worker/site.h"

namespace storage {

// Whether the objects of this node's directories describe all of its bind mounts.
bool areLinksCurrent(const Site& site);
// Examines the bind mounts that Site::realSources lacks, and updates those objects.
base::Task<> followLinks(Site& site);

}  // namespace storage
