#pragma once

// The decisions about a volume's home, replicas and restores. Pure.

#include <chrono>
#include <span>
#include <string>
#include <vector>

#include "storage/model/volume.h"

namespace storage {

using std::chrono::milliseconds;

// How long a copy that is no longer updated is kept.
inline constexpr int64_t keepCopySeconds = 24 * 3600;
// How long a replica's node may be down before another one replaces it.
inline constexpr std::chrono::minutes replaceReplicaAfter(10);

// ---- replicas

struct ReplicaCandidate {
  std::string node, zone;
  bool isUp = true;
  milliseconds downFor{0};
  bool isDrained = false;
  bool isEligible = true;          // active, and it satisfies io.drover.replica.constraint
  bool isUsable = true;            // it has not just failed to start a worker
  bool fitsContainers = true;      // the volume's containers could run there
  bool hasRelatedReplica = false;  // of the first volume of its group
};

// Returns the nodes that should have replicas, given all nodes of the cluster. If no other node
// can, the home keeps the replica itself.
std::vector<std::string> chooseReplicas(const Volume& volume,
                                        std::span<const ReplicaCandidate> nodes);
// The other replicas become archives.
void setReplicas(Volume& volume, const std::vector<std::string>& nodes, int64_t now);

// What a replica says of itself. A sequence number of 0 means that there is no such commit.
struct ReplicaReport {
  struct Commit {
    uint64_t sequence = 0, epoch = 0;
    milliseconds age{0};
  };
  Commit committed, prepared;
};
// Returns the commit that each of one node's replicas continues from. A prepared commit counts if
// another volume has accepted the same one, or if all have prepared it.
std::vector<ReplicaReport::Commit> decideCommits(std::span<const ReplicaReport> reports);

// One volume's copy. Volumes that have a link in common, such as a container, are synced together.
struct LinkedCopy {
  uint64_t sequence = 0;
  std::vector<std::string> links;
};
// Returns whether copies that belong together are from different syncs.
bool areTorn(std::span<const LinkedCopy> copies);

// ---- changes of the home; each returns false, and changes nothing, if it comes too late

bool beginMove(Volume& lead, Handover handover);
bool abortMove(Volume& lead);
bool commitMove(Volume& lead, uint64_t sequence);
// `seen` is the volume as it was when the failover was decided.
bool commitFailover(Volume& lead, const Volume& seen, Handover handover);
// For the other volumes of a committed handover.
bool followHandover(Volume& volume, const Handover& handover);
// Gives the volume back, because the new home's replica is unusable. Nothing has run there.
// The first volume of the handover must be the last one.
bool revokeHandover(Volume& volume, const Handover& handover);
bool wasRevoked(const Handover& handover);
// Proves to `node`, if the edit succeeds, that no failover has been committed.
bool confirmHome(Volume& volume, const std::string& node);

// ---- the restore of a group

// What `other`, which the restore of `volume` lists, means for the end of that restore. A restore
// that replaces an unfinished one can fail before all homes have stored it, so the two can differ.
enum class RestorePeer : uint8_t { ready, unwritten, otherSnapshot };
RestorePeer restorePeerOf(const Volume& volume, const Volume& other);

// ---- the end of a copy

// The diverged copy on `node` has been saved as a snapshot.
bool markDivergedSaved(Volume& volume, const std::string& node);
// The former home has its missing copy again.
bool markCopyReturned(Volume& volume, const std::string& node);
// The former home has put its copy aside.
bool markRetired(Volume& volume, const std::string& node, int64_t now);
// Only for a removal that a client has requested.
void markRemoved(Volume& volume, int64_t now);

// Returns for how long the volume can have taken writes that a replica of this age lacks.
milliseconds possibleLoss(milliseconds age, milliseconds lostFor, milliseconds fenceAfter);

}  // namespace storage
