#pragma once

// An engine mounts the directory of a volume with o=bind for its first container, and keeps that
// mount until the last one has stopped. The home's worker never stops.

#include "storage/worker/site.h"

namespace storage {

// Ends the worker's mount if the volume's path now leads to another directory, so that the next
// container gets that one. Does nothing for other volumes; checkHome() follows a protected
// directory.
base::Task<> releaseReplacedDirectory(Site& site, Volume volume);

}  // namespace storage
