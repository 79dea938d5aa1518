#pragma once

// history.db: buckets by minute and by quarter of an hour, and events. Every call blocks, may be
// made from any thread, and throws cluster::StoreError. The file is created on first use, and
// replaced if it is damaged.

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "operations/monitoring/chart.h"
#include "operations/monitoring/recent_samples.h"
#include "operations/monitoring/stored_event.h"

namespace cluster {
class Database;
}

namespace monitoring {

class HistoryFile {
 public:
  HistoryFile(std::string path, size_t maxBytes);
  ~HistoryFile();

  // Adds all or nothing, and deletes what has expired or exceeds the size limit. Events may take a
  // quarter of that size. Refuses to use the last free space of the disk.
  void write(const std::vector<MinuteBucket>& minutes, const std::vector<StoredEvent>& events,
             int64_t now);

  // Deletes the file.
  void erase();

  // Adds the buckets that start before `before`.
  void addTo(Chart& chart, int64_t before);
  // Returns a JSON list, newest first.
  std::string events(const EventQuery& query);

 private:
  void use(const std::function<void(cluster::Database&)>& work);

  const std::string path_;
  const int64_t maxBytes_;
  std::mutex mutex_;
  std::unique_ptr<cluster::Database> database_;
};

}  // namespace monitoring
