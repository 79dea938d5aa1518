#pragma once

// Checks that this node's engine still has the data of a volume whose home it is, so that an empty
// or an old directory never overwrites a replica. It records a loss, and its end, in the object.

#include <string>

#include "storage/worker/site.h"

namespace storage {

// Returns why the volume is lost, or an empty string. Throws if it cannot be examined.
base::Task<std::string> checkHome(Site& site, std::string id);
// Throws base::ApiError if a container would get anything but the data of the volume with this
// name.
base::Task<> requireData(Site& site, std::string name);
// Returns the home's worker. Throws base::ApiError if the volume is lost.
base::Task<Worker> homeWorker(Site& site, Volume volume);

}  // namespace storage
