#pragma once

// Proves that the newest backup restores: it reads the backup from the target into scratch volumes,
// and tests a copy of the volume's container on them (storage/model/drill.h).

#include <string>

#include "storage/jobs/restore_sources.h"

namespace storage {

// On the home. Records a success in the status of each volume that it has restored, and returns a
// sentence.
base::Task<std::string> runDrill(Site& site, std::string id, Progress progress);

}  // namespace storage
