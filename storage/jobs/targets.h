#pragma once

// The cluster's backup targets, and its recovery key.

#include <string>

#include "storage/worker/repository.h"
#include "storage/worker/site.h"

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
base::Task<api::AddedBackupTarget> addTarget(Site& site, api::NewBackupTarget request);
base::Task<> removeTarget(Site& site, std::string name);
std::vector<api::BackupTarget> listTargets(const Site& site);

}  // namespace storage
