#pragma once

// Merges the local files of a data directory into its volume, as a package manager treats
// configuration files. It compares three versions of each path: the tree that was merged last, the
// tree that is wanted, and the volume. It runs in drover-merge, and throws std::runtime_error.

#include <cstdint>
#include <string>
#include <vector>

namespace apps {

struct MergeJob {
  std::string volume, objects;  // directories
  std::string tree = {};        // the name of the wanted one; without it, nothing is compared
  bool writes = false;
  // The following are paths in the volume.
  std::vector<std::string> useLocal = {};  // conflicts at or below these overwrite the volume
  std::vector<std::string> probes = {};    // to look for data in
  std::vector<std::string> mounted = {};   // created as directories if they do not exist
  std::vector<std::string> writable = {};  // for the user
  uint32_t user = 0, group = 0;
  // Another task may still use the volume, so nothing is written if its files would change.
  bool isEarly = false;
  // Nothing at or below these is written or removed, unless `useLocal` has a longer path for it. A
  // database and its journals, such as SQLite's app.db-wal, count as one file.
  std::vector<std::string> keepLive = {};
  std::vector<std::string> removes = {};  // directories that may lose most of their files
  bool hasOtherWriters = false;           // another user writes the same paths
  bool isRollback = false;  // the files of the last tree stay available in a later revision
};

struct MergeReport {
  // Paths that have changed both locally and in the volume. The volume's version was kept.
  std::vector<std::string> conflicts;
  // Directories that have lost most of their local files. The volume's files were kept.
  std::vector<std::string> emptied;
  // The probes that have a file which the application has created or changed.
  std::vector<std::string> withData;
  std::vector<std::string> removed = {};  // files that are no longer local
  bool isDeferred = false;                // the job was early, and has to be repeated
};

MergeReport runMerge(const MergeJob& job);

}  // namespace apps
