#pragma once

// The volumes of a cluster restore: chooses their backups, writes them, and knows which are back.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "storage/restore_run.h"

namespace storage {

// Returns the keys of the saved volumes. A directory precedes those inside it, whose files would
// otherwise make it look as if it were in use.
std::vector<std::string> volumesInRestoreOrder(const std::map<std::string, std::string>& objects);

class RestoredVolumes {
 public:
  RestoredVolumes(Site& site, RestoreRun& run) : site_(site), run_(run) {}

  // `objects` has all saved objects, by key.
  base::Task<> listBackups(std::map<std::string, std::string> objects);
  base::Task<> restoreVolume(std::string id, std::string value);
  void warnOfRemovedVolumes();
  base::Task<> keepLaterBackups();

  bool isRestored(const std::string& volume) const;
  void requireNotAwaited(const std::string& volume) const;
  void requireVolume(const std::string& name, bool mayStartEmpty);
  void warnOfDifferentBackups(const std::vector<std::string>& names);

  // Where the protected directories behind these bind mounts of an old node are now. For a service,
  // `oldNode` is empty, and its name tells the directories of several nodes with one path apart.
  // Throws if the path of one has the data of another node.
  struct Binds {
    std::string node = {};
    bool isWhole = true;         // no mount with data lacks its files
    std::string missing = {};    // a protected directory that was not restored
    std::string ambiguous = {};  // one whose path several nodes had
  };
  Binds bindsOf(const std::vector<std::string>& sources, const std::string& oldNode,
                const std::string& service = {});

  size_t count() const { return volumes_.size(); }
  bool hasLostVolume() const { return hasLostVolume_; }
  // Whether a container was left out because of a volume.
  bool isAnyWaiting() const { return isAnyWaiting_; }

 private:
  struct Backed {
    Volume volume;  // as the old cluster had it
    SnapshotList all = {};
    std::string error = {};
  };
  std::vector<const Volume*> restoredElsewhere(const SnapshotList& backups) const;
  void warnOfOtherTimes(const std::string& name, const Snapshot& chosen);
  Snapshot chooseBackup(const Volume& old, int64_t notAfterMs) const;
  Snapshot matchingBackup(const Volume& old) const;
  base::Task<> restoreDump(Volume old);
  std::string nodeFor(const std::string& oldHome);
  std::string nameOfDirectory(const Volume& old);
  bool isTakenOn(const std::string& node, const Volume& old) const;
  base::Task<std::string> create(const Volume& volume, const std::string& node,
                                 const HostDirectory& old);
  void keepLiveVolume(const Volume& existing);
  base::Task<> keepLaterBackup(std::string name, std::string restored);

  Site& site_;
  RestoreRun& run_;
  std::map<std::string, std::string> homes_;      // new nodes, by old node
  std::map<std::string, Backed> backups_;         // by backup ID
  std::map<std::string, std::string> snapshots_;  // the chosen backups, by volume
  std::map<std::string, std::string> removed_;    // names, by backup ID
  // Each old directory and its name here, which is empty if no node has its path free.
  std::vector<std::pair<Volume, std::string>> directories_;
  std::map<std::string, std::string> oldHomes_;        // by backup ID
  std::multimap<std::string, HostDirectory> written_;  // what this run has restored, by node
  std::set<std::string> volumes_, failed_;
  std::set<std::string> restoredEarlier_;       // volumes that came from another target
  std::map<std::string, std::string> awaited_;  // the other target, by volume
  const std::string replacedName_ = datedName(std::string(beforeRestoreName));
  const std::string chosenName_ = datedName("before-take-over");
  bool hasLostVolume_ = false, isAnyWaiting_ = false;
};

}  // namespace storage
