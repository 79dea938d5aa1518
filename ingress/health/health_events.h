#pragma once

// Events that no engine has: verdicts on containers that nodes check, and what is done about
// unhealthy ones. Made of records wherever a client asks for events. As engines do, it remembers
// the last few.

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "base/task.h"
#include "cluster/catalog/container_index.h"
#include "cluster/catalog/record_feed.h"

namespace health {

class HealthEvents {
 public:
  // The index must outlive it.
  explicit HealthEvents(const catalog::ContainerIndex& index) : index_(index) {}
  HealthEvents(const HealthEvents&) = delete;
  HealthEvents& operator=(const HealthEvents&) = delete;

  // The index must follow the feed before, and it be closed before this goes.
  void follow(catalog::RecordFeed& feed);

  struct Change {
    uint64_t number = 0;                       // each has one more than the one before
    uint64_t at = 0;                           // nanoseconds since 1970
    catalog::ContainerIndex::Entry container;  // as it was then
    std::string action;                        // "health_status: healthy", "recovery: restart"
    std::string reason;                        // of a recovery
  };
  // The oldest first. Valid until the next change.
  const std::deque<Change>& changes() const { return changes_; }
  // Fired after each one.
  base::Event& changed() { return changed_; }

 private:
  void learn(const std::string& container);
  void add(Change change);

  const catalog::ContainerIndex& index_;
  std::map<std::string, std::string> health_;  // by container, as it was last told
  int64_t enteredAt_ = 0;                      // a cluster; seconds since 1970
  std::deque<Change> changes_;
  uint64_t number_ = 0;
  base::Event changed_;
};

}  // namespace health
