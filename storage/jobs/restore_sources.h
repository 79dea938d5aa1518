#pragma once

// Chooses the snapshot to restore, and the place to read it from. All of these throw
// base::ApiError.

#include <string>
#include <vector>

#include "storage/jobs/snapshot_lists.h"

namespace storage {

// A snapshot, and the volume that it is of.
struct RestoreSource {
  Volume volume;
  Snapshot snapshot;
};

// Looks on the nodes, and then on the backup targets. If a place does not respond, it returns the
// newest one only if the volume's status confirms that there is no newer one.
base::Task<RestoreSource> findSource(Site& site, Volume volume, std::string reference,
                                     int64_t notAfterMs = INT64_MAX);
// The same, but the newest one is the newest that the volume's whole group has.
base::Task<RestoreSource> findGroupSource(Site& site, Volume volume, std::string reference,
                                          int64_t notAfterMs, std::vector<std::string>& warnings);
// A user who names no snapshot expects the volumes to fit together after a rollback. Throws
// base::ApiError if that one was taken of a part of today's group.
void requireWholeGroup(const Site& site, const RestoreSource& source, const std::string& reference);
// Returns `source`, followed by the same snapshot of the other volumes of its group that exist, or
// with a removed volume, that are removed too.
base::Task<std::vector<RestoreSource>> withItsGroup(Site& site, RestoreSource source,
                                                    std::vector<std::string>& warnings);

// Returns the place to read it from, preferably on this node. `needs` applies to a target.
struct OpenSource {
  Repository repository;
  std::string resticId;
};
base::Task<OpenSource> openSource(Site& site, RestoreSource source, JobNeeds needs);

}  // namespace storage
