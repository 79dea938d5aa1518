#pragma once

// One pass over a volume. It writes the operations that make the replica equal to the volume, and
// updates the index to describe the replica after them.
//
// Three rules together find every write:
// - A file is read if its inode, size, mtime or ctime has changed.
// - A file whose ctime is very recent when it is read is suspect, because a second write within the
//   same clock tick leaves the ctime unchanged. The next pass reads it again.
// - A write through a memory mapping updates the ctime only if the page was clean. A live pass
//   therefore flushes a file before reading it. A file that is read without a flush stays suspect.

#include <sys/stat.h>

#include <cstdint>
#include <functional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/fd.h"
#include "storage/replication/exclusions.h"
#include "storage/replication/file_diff.h"
#include "storage/replication/index.h"
#include "storage/replication/operation.h"

namespace replication {

// Returns the time of day, in nanoseconds, from which on a ctime counts as recent.
int64_t twoSecondsAgo();

struct ScanOptions {
  // The writers are paused or there are none, so files are not flushed.
  bool isCapture = false;
  // With a directory, large files are cloned into it where the file system can, and read in
  // finish().
  int cloneDirectory = -1;
  uint64_t cloneFrom = 8 * 1024 * 1024;  // bytes
  std::function<int64_t()> recentSince = twoSecondsAgo;
  Exclusions excluded = {};
};

struct ScanResult {
  uint64_t changed = 0;   // entries that differ from the index, if only in their ctime
  uint64_t examined = 0;  // entries that were changed or suspect
  uint64_t suspects = 0;  // entries that the next pass reads in any case
  uint64_t suspectBytes = 0;
  uint64_t readBytes = 0;
  uint64_t skipped = 0;  // entries that were replaced during the pass
  uint64_t clones = 0;
};

class Scan {
 public:
  // `index` and `out` must outlive it.
  Scan(Index& index, BatchWriter& out, ScanOptions options)
      : index_(index), out_(out), options_(std::move(options)), diff_(out, index.seed) {}

  ScanResult run(int root);
  // Reads the clones, and flushes the output. The writers may run again before this.
  void finish();
  // Sets Inode::isLinkedOutside, after a run that has described a replica.
  void markOutsideLinks();

 private:
  struct Clone {
    base::Fd fd;
    uint64_t size;
    std::string path, attributes;
    std::shared_ptr<Inode> inode;
  };
  struct FirstLink {
    std::string path;
    std::shared_ptr<Inode> inode;
    int64_t unseenNames = 0;
  };

  void scanDirectory(int fd, Entry& entry, size_t depth);
  // These return whether an operation changes the entry's directory.
  bool mergeNames(int fd, Entry& entry);
  bool scanEntry(int directory, Entry& entry, size_t depth);
  bool scanFile(int directory, Entry& entry, const struct stat& status);
  bool readFile(int directory, Entry& entry, uint64_t source);
  bool scanOther(int directory, Entry& entry, const struct stat& status);

  bool clone(int fd, const FileDiff::Source& source, const std::shared_ptr<Inode>& inode);
  uint64_t currentStamp(const struct stat& status) const;
  bool isCurrent(const Entry& entry, Entry::Type type, const struct stat& status) const;
  void remember(Inode& inode, const struct stat& status, bool isSuspect);
  bool skip();
  void enter(const std::string& name);
  void leave(const std::string& name);

  Index& index_;
  BatchWriter& out_;
  const ScanOptions options_;
  FileDiff diff_;
  ScanResult result_;
  std::string path_;         // of the entry in hand
  int64_t recentSince_ = 0;  // from before the entry in hand was examined
  bool canFlush_ = false, canClone_ = true;
  std::unordered_map<uint64_t, FirstLink> links_;  // by Inode::source
  std::vector<Clone> clones_;
};

}  // namespace replication
