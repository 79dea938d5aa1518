#pragma once

// This node's history: the last hour in memory and the rest in history.db, which is used off the
// event loop. While the file cannot be written, samples wait in memory for up to an hour and events
// are dropped.

#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "base/semaphore.h"
#include "operations/monitoring/history_file.h"
#include "operations/monitoring/recent_samples.h"

namespace monitoring {

class History {
 public:
  // `loop` and `log` must outlive it.
  History(base::Loop& loop, base::Log& log, std::string path, size_t maxBytes);

  void add(const Sample& sample) { recent_.add(sample); }
  void add(StoredEvent event);

  // Saves the events, and the samples if a minute has passed. Does nothing while an earlier call
  // is waiting for the disk.
  base::Task<> saveIfDue();
  base::Task<> saveAll() { return save(true); }
  // Erases all samples and events.
  base::Task<> clear();
  // Why the last write failed; empty if it succeeded.
  const std::string& error() const { return error_; }

  // Both return this node's part of the response. If the file cannot be read, the chart has the
  // last hour and a warning that begins with `owner`, and events() throws base::ApiError (500).
  base::Task<std::string> chart(HistoryQuery query, std::string owner);
  base::Task<std::string> events(EventQuery query);

 private:
  base::Task<> save(bool withSamples);
  void setError(std::string error);

  base::Loop& loop_;
  base::Log& log_;
  std::shared_ptr<HistoryFile> file_;  // shared with work that outlives a cancelled caller
  RecentSamples recent_;
  std::vector<StoredEvent> unsavedEvents_;
  size_t unsavedEventBytes_ = 0;
  int64_t savedMinute_ = 0;
  bool isSaving_ = false;
  std::string error_;
  // Callers wait on the loop, so that a slow disk does not occupy all threads of the pool.
  base::Semaphore fileTurns_{1};
};

}  // namespace monitoring
