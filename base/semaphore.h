#pragma once

// Limits how many tasks do something at a time. Tasks get their permits in the order of arrival.

#include <cstddef>
#include <memory>
#include <optional>

#include "base/loop.h"
#include "base/scope_guard.h"
#include "base/task.h"

namespace base {

class Semaphore {
 public:
  // Destroying a permit passes it on. The next task continues in a later turn of the loop, so a
  // permit can be destroyed anywhere, and may outlive the semaphore.
  using Permit = ScopeGuard;

  explicit Semaphore(size_t permits);

  // Both return without waiting if a permit is free. A task that is cancelled leaves the queue.
  Task<Permit> acquire(Loop& loop);
  // Returns nothing if the deadline passes first.
  Task<std::optional<Permit>> acquireBy(Loop& loop, Time deadline);

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace base
