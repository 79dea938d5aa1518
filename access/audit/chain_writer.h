#pragma once

// Appends entries to the files of one directory, each with the hash of the one before. Its calls
// block, but only for writes to the page cache. They throw std::system_error.
//
// Times never decrease within a file, so a query can skip a file by its first and last line.

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "access/audit/line.h"
#include "base/fd.h"

namespace audit {

class ChainWriter {
 public:
  struct Options {
    std::string directory;
    std::string node;  // its name
    uint64_t fileSize = 0;
    std::chrono::milliseconds fileAge{0};  // after which the next entry starts a new file
  };

  // Continues the chain that the directory holds, and removes an incomplete last line.
  explicit ChainWriter(Options options);

  // After an exception the chain is unchanged. `now` is since 1970.
  void append(const Entry& entry, uint64_t count, std::chrono::nanoseconds now);

  const Head& head() const { return head_; }
  // The size of the incomplete line that the constructor removed.
  uint64_t tornBytes() const { return tornBytes_; }
  // The first sequence number of the current file.
  uint64_t currentFile() const { return first_; }
  // Makes the next entry start a new file.
  void rotate() { file_.reset(); }

  // Returns the files and directories that changed since the last call. They are shared, because
  // another thread syncs them while this object may rotate or end.
  using Unsynced = std::vector<std::shared_ptr<base::Fd>>;
  Unsynced takeUnsynced() { return std::exchange(unsynced_, {}); }

 private:
  void recover();
  bool isUntouched() const;
  void openFile(std::chrono::nanoseconds now);

  const Options options_;
  Head head_;
  uint64_t tornBytes_ = 0;
  std::shared_ptr<base::Fd> file_;
  uint64_t first_ = 0, size_ = 0;
  std::chrono::nanoseconds openedAt_{0}, lastTime_{0};
  Unsynced unsynced_;
};

}  // namespace audit
