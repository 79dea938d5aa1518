#pragma once

// Lists all data that running containers write, whether or not it is protected.

#include <string>
#include <vector>

#include "clients/api/storage.h"
#include "storage/worker/site.h"

namespace storage {

// Returns shownVolumes(), followed by the volumes and the bind mounts without a storage policy.
std::vector<api::VolumeStatus> dataInventory(const Site& site);

// Returns the command that gives a volume, or NODE:PATH, a schedule.
std::string protectCommand(const std::string& name);

}  // namespace storage
