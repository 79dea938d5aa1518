#pragma once

// Compose copies a config or secret that has no file into the container, between its create and its
// start. A successor that drover creates would lack it. The object compose-files/HASH has the last
// versions of a service for which Compose has done that.

#include <string>

#include "cluster/catalog/object_store.h"
#include "labels/identity.h"

namespace rollouts {

// Both take the labels of a container. The first throws base::ApiError.
base::Task<> recordCopiedFiles(catalog::ObjectStore& store, labels::Labels own);
bool hasCopiedFiles(const catalog::ObjectStore& store, const labels::Labels& own);

}  // namespace rollouts
