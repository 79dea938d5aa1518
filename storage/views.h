#pragma once

// How volumes with a storage policy appear to clients, to Prometheus and to the scheduler.

#include <string>
#include <vector>

#include "clients/api/storage.h"
#include "storage/model/snapshot.h"
#include "storage/worker/site.h"

namespace storage {

// Returns JSON, which is also the Status of `docker volume inspect`.
api::VolumeStatus shownVolume(const Site& site, const Volume& volume);
std::vector<api::VolumeStatus> shownVolumes(const Site& site, bool areRemoved);
api::SnapshotList shownSnapshots(const Site& site, const SnapshotList& snapshots,
                                 const std::vector<std::string>& warnings);
// For `docker info`.
std::vector<std::string> storageWarnings(const Site& site);
// Returns why the node should not be removed without --force, or an empty string.
std::string whyNodeIsNeeded(const Site& site, const std::string& node);

// Returns a container's inspection without the effects of pauses, and with its own restart policy.
std::string shownContainer(const Site& site, const catalog::ContainerIndex::Entry& container,
                           std::string inspection);
// Returns one node's response to GET /volumes without the volumes that have left it.
std::string shownEngineVolumes(const Site& site, const std::string& node, std::string list);
// Returns the inspection of a volume that its home's engine has lost, so that Compose does not
// create it.
std::string shownMissingVolume(const Volume& volume);

scheduler::ManagedVolumes managedVolumes(const Site& site);
void addStorageMetrics(const Site& site);

}  // namespace storage
