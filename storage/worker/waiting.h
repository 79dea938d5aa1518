#pragma once

// Ways for the tasks of this folder to wait for each other.

#include <exception>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/loop.h"
#include "base/task.h"

namespace storage {

// Continues in a turn of its own, so that the waiter may destroy whatever has fired the event.
inline base::Task<> nextSignal(base::Loop& loop, base::Event& event) {
  co_await event.wait();
  co_await loop.nextTurn();
}

// Runs the tasks side by side. After all have ended, it throws the first error.
base::Task<> runAll(std::vector<base::Task<>> tasks);

template <class T>
base::Task<> discardResult(base::Task<T> task) {
  co_await task;
}

// Returns the message of the task's exception, or an empty string.
base::Task<std::string> errorOf(base::Task<> task);

// Calls a function when it is destroyed, also if its task is cancelled.
class Finally {
 public:
  explicit Finally(std::function<void()> action) : action_(std::move(action)) {}
  Finally(const Finally&) = delete;
  Finally& operator=(const Finally&) = delete;
  ~Finally() { now(); }
  void now() {
    if (action_) std::exchange(action_, nullptr)();
  }
  void dismiss() { action_ = nullptr; }

 private:
  std::function<void()> action_;
};

// Locks by name, within this process.
class Locks {
 public:
  explicit Locks(base::Loop& loop) : loop_(loop) {}

  class Guard {
   public:
    Guard() = default;
    Guard(Locks& locks, std::vector<std::string> names)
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
    Locks* locks_ = nullptr;
    std::vector<std::string> names_;
  };

  // Takes the locks `kind`/ID together, when all of them are free.
  base::Task<Guard> acquire(std::string kind, std::vector<std::string> ids);
  base::Task<Guard> acquire(std::string kind, std::string id) {
    return acquire(std::move(kind), std::vector{std::move(id)});
  }
  // The same, for a caller that needs a task without a result.
  base::Task<> acquireInto(Guard& guard, std::string kind, std::vector<std::string> ids);
  bool isHeld(const std::string& kind, const std::string& id) const {
    return held_.contains(kind + "/" + id);
  }

 private:
  base::Loop& loop_;
  std::set<std::string> held_;
  base::Event released_;
};

}  // namespace storage
