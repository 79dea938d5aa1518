#pragma once

// Locks by name, for the tasks of one loop.

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/loop.h"
#include "base/task.h"

namespace base {

// It must outlive its guards. A task that waits continues in a turn of its own.
class KeyedLock {
 public:
  explicit KeyedLock(Loop& loop) : loop_(loop) {}

  class Guard {
   public:
    Guard() = default;
    Guard(KeyedLock& locks, std::vector<std::string> names)
        : locks_(&locks), names_(std::move(names)) {}
    Guard(Guard&& other) noexcept { *this = std::move(other); }
    Guard& operator=(Guard&& other) noexcept {
      std::swap(locks_, other.locks_);
      names_.swap(other.names_);
      return *this;
    }
    ~Guard() { release(); }
    void release();

   private:
    KeyedLock* locks_ = nullptr;
    std::vector<std::string> names_;
  };

  // Takes the locks `kind`/ID together, when all of them are free.
  Task<Guard> acquire(std::string kind, std::vector<std::string> ids);
  Task<Guard> acquire(std::string kind, std::string id) {
    return acquire(std::move(kind), std::vector{std::move(id)});
  }
  // The same, for a caller that needs a task without a result.
  Task<> acquireInto(Guard& guard, std::string kind, std::vector<std::string> ids);
  bool isHeld(const std::string& kind, const std::string& id) const {
    return held_.contains(kind + "/" + id);
  }

 private:
  Loop& loop_;
  std::set<std::string> held_;
  Event released_;
};

}  // namespace base
