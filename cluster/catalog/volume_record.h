#pragma once

// Records of the volumes that an engine has: volume/<name>. The value is what the engine's list
// says of it, without what only its own node needs:
//
//   {"CreatedAt":"2026-01-02T...","Driver":"local","Scope":"local","Labels":{...}}
//
// Options are left out, since those of a network file system hold its password. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "cluster/catalog/record_kind.h"
#include "cluster/catalog/record_text.h"
#include "cluster/records.h"
#include "docker/object_kind.h"

namespace catalog {

// Of the engine's GET /volumes. Nothing if that is no such list.
std::optional<Records> volumeRecords(std::string_view list);

// Marks a volume of which each node has its own by design.
inline constexpr const char* perNodeVolumeLabel = "io.drover.per-node";

// Returns whether the option `type` of a local volume names a network file system or memory.
bool isOffDiskType(std::string_view type);

struct VolumeFacts {
  bool isShared = false;    // its driver shows it on every node (scope global)
  bool isExternal = false;  // a plugin or a device, such as an NFS export, holds its data
  bool isOffDisk = false;   // that device is not on a disk of the host
  bool isPerNode = false;
  bool isLocked = false;
  bool hasStoragePolicy = false;
};
// Nothing for what is too large for a record of a volume.
std::optional<VolumeFacts> volumeFacts(std::string_view record);
inline constexpr RecordKind<VolumeFacts> volumeKind{docker::recordsOf(docker::ObjectKind::volume),
                                                    decodeNamed<VolumeFacts, volumeFacts>};

// Returns the defaults if that node has no record of the volume.
VolumeFacts volumeFactsOn(const cluster::Records& records, const cluster::NodeId& node,
                          const std::string& name);

// The element of GET /volumes that a record of an unreachable node stands for. Its Status, which
// drivers use for such things, says so.
std::string listedVolume(std::string_view name, std::string_view record);

}  // namespace catalog
