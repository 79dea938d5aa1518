#include "storage/model/loss.h"

#include <algorithm>

namespace storage {
namespace {

// The value 1 is reserved (storage/model/migrations.cc).
constexpr uint64_t unstableIdentity = 2;

std::optional<LossCause> causeOfOtherDirectory(const Volume& volume, const VolumeStatus& status,
                                               const HomeFacts& facts) {
  if (volume.isExternal) {
    // Users replace a host directory with a copy while its containers are stopped. A container
    // that is already running may have filled the mount point of a disk that is missing.
    const bool hadFiles = facts.filledAt != 0 && facts.filledAt + 1 < facts.writtenSince;
    // Nothing keeps the containers of a bind mount from starting on an empty directory.
    const bool wasUsed = volume.isDirectory() && facts.usedUntil >= facts.filledAt;
    const bool isDeliberate =
        !facts.isEmpty && (facts.hasWriter ? hadFiles : !wasUsed) && !volume.loss;
    if (isDeliberate || (!status.hasFiles && !volume.loss)) return std::nullopt;
    return LossCause::replaced;
  }
  if (facts.copyOf != status.identity) return LossCause::replaced;
  if (facts.sequence < status.sequence) return LossCause::outdated;
  if (facts.isEmpty && status.hasFiles) return LossCause::emptied;
  return std::nullopt;
}

// An application may remove all of its files, and so may a restore.
bool wasEmptied(const Volume& volume, const VolumeStatus& status, const HomeFacts& facts) {
  if (!facts.isEmpty || !status.hasFiles || facts.hasWriter) return false;
  // The host itself may empty a directory that containers only read.
  if (volume.isExternal && (facts.isInMemory || facts.hasReader)) return false;
  if (volume.restore && volume.restore->phase != Restore::Phase::stopping) return false;
  return facts.changedAt > std::max(facts.usedUntil, status.usedUntil);
}

}  // namespace

uint64_t identityOf(const Volume& volume, const HomeFacts& facts) {
  return volume.isExternal && !facts.isStable ? unstableIdentity : facts.identity;
}

std::optional<LossCause> causeOfLoss(const Volume& volume, const VolumeStatus& status,
                                     const HomeFacts& facts) {
  if (volume.policy.isShared) return std::nullopt;
  if (!facts.exists) return LossCause::missing;
  if (volume.loss && volume.loss->isFinal) return LossCause::emptied;
  const bool isRecorded = status.identity != 0;
  if (!isRecorded && (volume.loss || (facts.isGivenBack && facts.isEmpty)))
    return LossCause::replaced;
  if (!isRecorded) return std::nullopt;
  if (identityOf(volume, facts) != status.identity)
    return causeOfOtherDirectory(volume, status, facts);
  if (wasEmptied(volume, status, facts)) return LossCause::emptied;
  const bool isRestoring = volume.restore && volume.restore->phase != Restore::Phase::stopping;
  // A pool of disks or a network share looks the same when its storage is missing.
  if (volume.isDirectory() && !facts.isStable && facts.isEmpty && status.hasFiles && !isRestoring)
    return LossCause::empty;
  return std::nullopt;
}

std::string lossReason(LossCause cause, const std::string& node) {
  switch (cause) {
    case LossCause::missing:
      return "it is missing on node " + node;
    case LossCause::replaced:
      return "its directory on node " + node + " was replaced";
    case LossCause::outdated:
      return "node " + node + " has a copy of it that is older than the last sync";
    case LossCause::interrupted:
      return "node " + node + " lost its files while it became the home";
    case LossCause::empty:
      return "it is empty on node " + node;
    case LossCause::emptied:
      break;
  }
  return "its files on node " + node + " were removed while no container used it";
}

bool blocksRestore(const Volume& volume) {
  return volume.loss && volume.restore && volume.restore->phase == Restore::Phase::writing &&
         !volume.restore->acceptsHome && !volume.restore->isWritten;
}

std::string lossAndRemedies(const Volume& volume, const std::string& reason) {
  auto command = [&volume](const std::string& verb, const std::string& suffix = "") {
    return "\"docker drover volume " + verb + " " + volume.name + suffix + "\"";
  };
  const bool hasStandby =
      !volume.isExternal && std::ranges::any_of(volume.holders, [&](const auto& each) {
        const auto& [node, holder] = each;
        return node != volume.home && (volume.hasCopyOn(node) || holder.sequence != 0);
      });
  std::string text =
      "is lost: " + reason + "; if a disk is not mounted, mount it and restart Docker; otherwise ";
  if (blocksRestore(volume))
    return text + "repeat its unfinished restore with " +
           command("restore", "@" + volume.restore->snapshot);
  if (hasStandby)
    text += "continue from the replica with " + command("promote", " --accept-loss") + ", ";
  if (volume.isDirectory()) text += "end its protection with " + command("rm") + ", ";
  return text + "roll back with " + command("restore") + ", or keep the current files with " +
         command("accept");
}

std::string lossMessage(const Volume& volume, const std::string& reason) {
  return "volume " + volume.name + " " + lossAndRemedies(volume, reason);
}

void addStopped(Loss& loss, const std::vector<Follower>& containers) {
  for (const Follower& each : containers) {
    if (each.ran && !std::ranges::contains(loss.containers, each)) loss.containers.push_back(each);
  }
}

bool endLoss(Volume& volume) {
  if (!volume.loss) return false;
  std::vector<Follower> stopped = std::move(volume.loss->containers);
  volume.loss.reset();
  if (stopped.empty()) return true;
  // A restore that is done has only its containers left to start.
  if (!volume.restore) volume.restore = Restore{Restore::Phase::done, "", ""};
  for (Follower& each : stopped) {
    if (!std::ranges::contains(volume.restore->containers, each.id, &Follower::id))
      volume.restore->containers.push_back(std::move(each));
  }
  return true;
}

bool acceptHome(Volume& volume) {
  if (!endLoss(volume)) return false;
  volume.epoch++;
  return true;
}

}  // namespace storage
