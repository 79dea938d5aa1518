#pragma once

// Backup targets, and copies of snapshots to them.

#include <string>

#include "storage/jobs/snapshots.h"

namespace storage {

// Throws base::ApiError if there is none.
Target targetNamed(const Site& site, const std::string& name);
// Returns an empty string if the target exists, or if the name is empty.
std::string whyNoTarget(const Site& site, const std::string& name);
// Returns an empty string if the cluster has never had a target.
std::string recoveryKeyOf(const Site& site);
// Returns "volumes/ID".
std::string backupPathOf(const Volume& volume);

// Proves the target by creating or opening its repository for the cluster's state, and stores it.
// Returns the response to the request.
base::Task<std::string> addTarget(Site& site, std::string request);
base::Task<std::string> removeTarget(Site& site, std::string name);
std::string listTargets(const Site& site);

// Adds the volume's backups to the list.
base::Task<> listBackups(Site& site, Volume volume, SnapshotList& all);

// Takes a snapshot on the home, copies it to the volume's target, and removes expired backups.
// Returns the snapshot's ID.
base::Task<std::string> backUp(Site& site, Snapshots& snapshots, std::string id, std::string name,
                               Progress progress);

}  // namespace storage
