#pragma once

// This node's log while it is enabled. It writes entries, syncs them each second, records the gaps
// that write errors leave, and deletes old files.

#include <optional>
#include <string>

#include "access/audit/chain_writer.h"
#include "access/audit/files.h"
#include "access/audit/repeats.h"
#include "access/audit/settings.h"
#include "base/log.h"
#include "base/loop.h"

namespace audit {

// Returns how many of the files, from the oldest, are beyond the age or the size of the settings.
size_t countExpired(const std::vector<LogFile>& files, const AuditSettings& settings,
                    std::chrono::seconds now);

class Journal {
 public:
  // `loop` and `log` must outlive it. It does not throw if the directory cannot be written.
  Journal(base::Loop& loop, base::Log& log, AuditSettings settings, std::string directory,
          std::string node);
  ~Journal();

  // As Log::write().
  bool write(Entry entry);

  const std::string& directory() const { return directory_; }
  // Nothing until the directory could be read.
  std::optional<Head> head() const;
  // The sequence number that the log had before this process wrote to it.
  uint64_t startedAfter() const { return startedAfter_; }
  // The newest entry that survives a power loss.
  const Head& syncedHead() const { return synced_; }
  // The newest entry that does not merely record another node's head.
  uint64_t lastOwnEntry() const { return lastOwn_; }
  // Retention has deleted the entries before this one, or is deleting them.
  uint64_t keptFrom() const { return keptFrom_; }
  // Why the log cannot be written; empty if it can.
  const std::string& error() const { return gap_.error; }
  uint64_t entries() const { return entries_; }
  uint64_t failures() const { return failures_; }

 private:
  // An empty `entry` only catches up with the entries about the log itself.
  bool append(const Entry* entry, uint64_t count);
  void appendNow(const Entry& entry, uint64_t count);
  void fail(const std::string& error, uint64_t lost);
  void writeRepeats();
  base::Task<> maintain();
  base::Task<> sync();
  base::Task<> prune();

  base::Loop& loop_;
  base::Log& log_;
  const AuditSettings settings_;
  const std::string directory_, node_;
  std::optional<ChainWriter> writer_;
  bool hasStarted_ = false;
  Repeats repeats_;
  struct {
    std::string error, since;
    uint64_t lost = 0;
  } gap_;
  Head synced_;
  uint64_t startedAfter_ = 0, lastOwn_ = 0, keptFrom_ = 1, entries_ = 0, failures_ = 0;
  base::Scope tasks_{[](const std::exception_ptr&) {}};  // maintain() handles its errors
};

}  // namespace audit
