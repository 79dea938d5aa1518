#pragma once

// Turns the values that earlier releases stored into today's form. Pure.

#include <string>

#include "storage/model/status.h"

namespace storage {

// `target` is the ID of the volume's backup target, or empty if it has none.
VolumeStatus migratedStatus(VolumeStatus status, const Volume& volume, const std::string& target);

}  // namespace storage
