#pragma once

// Which volumes belong together.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/jobs/users.h"

namespace storage {

// Returns the volumes of this home that are synced and moved together with it, because they share
// containers, and itself, by ID.
std::vector<Volume> groupOf(const Site& site, const Volume& volume);

// Returns the IDs of the other volumes that its writers on this node write to, or nothing if it
// has no writer.
std::optional<std::set<std::string>> writtenTogether(const Site& site, const Volume& volume);
// Returns the same as its home last recorded it.
std::vector<const Volume*> companionsOf(const Site& site, const Volume& volume);
// Whether it was just restored, is still unused, and the rest of its group is not back yet.
bool awaitsCompanions(const Site& site, const Volume& volume);
// Returns the IDs of itself, its companions and the containers that use it on its home. Containers
// that only share a namespace have separate syncs, so they have no ID in common.
std::vector<std::string> linksOf(const Site& site, const Volume& volume);

// Returns the volumes on any node that have their snapshots together with it, and itself, by ID.
// They have a writer in common, or the same label io.drover.snapshot.group.
std::vector<Volume> snapshotGroupOf(const Site& site, const Volume& volume);
// Returns a sentence for each volume that its writers also write to, and that has no policy.
std::vector<std::string> volumesLeftOut(const Site& site, const Volume& volume);

// Returns the volumes of its restore's group that are not written yet, or get another snapshot.
std::vector<const Volume*> awaitedByRestore(const Site& site, const Volume& volume);

// Warns in their status of directories that an anonymous volume covers, as an image's VOLUME does.
base::Task<> warnOfCoveredDirectories(Site& site, std::vector<Volume> volumes);

// Prefers one that exists to one that was removed. Returns nullptr if there is neither.
const Volume* withBackupId(const Site& site, const std::string& backupId);
// Returns the IDs, by the ID of their home.
std::map<std::string, std::vector<std::string>> idsByHome(const std::vector<Volume>& volumes);
// Returns "a, b and c".
std::string namesOf(const std::vector<Volume>& volumes);

}  // namespace storage
