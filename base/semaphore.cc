#include "base/semaphore.h"

#include <algorithm>
#include <list>

namespace base {

struct Semaphore::State {
  struct Waiter {
    explicit Waiter(Loop& loop) : timer(loop) {}
    void wakeAfter(milliseconds delay) {
      timer.start(delay, [this] { woken.fire(); });
    }

    Timer timer;
    Event woken;
    bool hasPermit = false;
  };

  // A permit goes straight to the first waiter, so that a newcomer cannot take it.
  void release() {
    if (waiters.empty()) {
      free++;
      return;
    }
    Waiter& next = *waiters.front();
    waiters.pop_front();
    next.hasPermit = true;
    next.wakeAfter(milliseconds(0));
  }

  size_t free = 0;
  std::list<Waiter*> waiters;
};

Semaphore::Semaphore(size_t permits) : state_(std::make_shared<State>()) {
  state_->free = permits;
}

Task<Semaphore::Permit> Semaphore::acquire(Loop& loop) {
  std::optional<Permit> permit = co_await acquireBy(loop, Time::max());
  co_return std::move(*permit);
}

Task<std::optional<Semaphore::Permit>> Semaphore::acquireBy(Loop& loop, Time deadline) {
  const std::shared_ptr<State> state = state_;
  if (state->free > 0) {
    state->free--;
  } else {
    State::Waiter waiter(loop);
    state->waiters.push_back(&waiter);
    ScopeGuard leave([&] {
      state->waiters.remove(&waiter);
      if (waiter.hasPermit) state->release();
    });
    if (deadline != Time::max()) waiter.wakeAfter(std::max(deadline - loop.now(), milliseconds(0)));
    co_await waiter.woken.wait();
    if (!waiter.hasPermit) co_return std::nullopt;
    leave.dismiss();
  }
  Permit permit([state] { state->release(); });
  co_return std::move(permit);
}

}  // namespace base
