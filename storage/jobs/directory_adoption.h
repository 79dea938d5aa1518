#pragma once

// Protects the directories of this host that containers select with io.drover.snapshot.paths, and
// follows those labels. The containers themselves are not changed.

#include <map>
#include <string>

#include "storage/jobs/adoption.h"
#include "storage/jobs/host_paths.h"
#include "storage/jobs/leftovers.h"

namespace storage {

// A node has the record unprotected/HASH for each selected directory that it cannot protect.
struct UnprotectedDirectory {
  std::string name, reason;
  bool isSkipped = false;  // only `all` has selected it, and it is no directory of an application
  void fields(base::Fields& f) { f("Name", name)("Reason", reason)("Skipped", isSkipped); }
};
std::vector<UnprotectedDirectory> unprotectedDirectories(const Site& site);

class DirectoryAdoption {
 public:
  DirectoryAdoption(Site& site, Adoption& adoption);

  // Gives the directory its object, unless it has one under any spelling, and returns its ID.
  // Throws base::ApiError.
  base::Task<std::string> adopt(LocatedPath located, LabelSource source, labels::Labels defaults);
  // Throws base::ApiError if a new container names a path that can have no snapshots.
  base::Task<> admit(const orchestrator::CreateOrder& order);
  // Whether a selected directory is about to get its object.
  bool isBusy() const { return controller_.hasTasks(); }
  // Returns the name of a container that selects the directory, or an empty string.
  std::string selectorOf(const Volume& directory) const;

 private:
  struct Wanted {
    LabelSource source;
    std::string container;  // its ID
    bool isExplicit = false, isPrivileged = false, isWriter = false;
    int64_t created = 0;
    std::vector<std::string> outer = {};     // the container's selected paths above it
    std::set<std::string> competitors = {};  // the other sources that select the directory
    std::string wantsBackups = {};           // one of all those sources that names a backup target
  };
  struct Survey {
    std::map<std::string, Wanted> wanted;  // by path
    // The current containers of each label source that has bind mounts.
    std::map<std::string, std::vector<User>> sources;
    std::set<std::string> starting;  // the sources with a container that has not started yet
  };
  static void prefer(Wanted& known, Wanted other, const Volume* object);
  void noteState(const std::string& id, const catalog::ContainerFacts& facts);
  Survey survey() const;
  const Volume* objectAt(const std::string& path) const;
  std::string deselectingContainerOf(const Volume& directory, const Survey& found) const;
  Wanted wantedForUnselected(const Volume& directory, const Survey& found) const;
  bool mustWaitToTakeOver(const Volume& directory, const Wanted& wanted, const Survey& found);
  bool isLeftover(const Volume& directory, const Wanted& wanted, const Survey& found);
  void reconcile();
  base::Task<> examine(std::string path, Wanted wanted);
  base::Task<> relabel(std::string id, Wanted wanted);
  void publish(const std::string& path, const std::string& reason, bool isSkipped);

  Site& site_;
  Adoption& adoption_;
  bool hasSeenLabel_ = false;
  struct Examined {
    base::Time until;
    std::string realPath;
  };
  std::map<std::string, Examined> examined_;  // the paths without an object of their own
  struct Competitors {
    std::set<std::string> sources;
    bool areKnown = false;                 // this process has seen the source whose labels apply
    std::optional<base::Time> aloneSince;  // without the source whose labels apply
  };
  std::map<std::string, Competitors> competitors_;  // by the directory's ID
  Leftovers leftovers_;
  std::set<std::string> published_;
  std::set<std::string> running_;  // the IDs of this node's containers with bind mounts
  Chores chores_;
  catalog::Controller controller_;
};

}  // namespace storage
