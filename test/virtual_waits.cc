// Runs the event loops of a unit test on the virtual clock (test/faults/virtual_time.h), so that no
// result depends on the speed or the load of the machine.
//
// The clocks stop when the test creates its first loop. They advance only while a loop waits:
// - A loop with no pending I/O skips ahead to its next timer.
// - No time passes while libuv's thread pool works for the loop.
// - A loop that never becomes idle advances by a millisecond every ten iterations.
//
// Linking this file is all that a test executable has to do: it interposes the functions below.

#include <dlfcn.h>
#include <sys/epoll.h>
#include <uv.h>

#include <chrono>

#include "test/faults/virtual_time.h"

namespace {

using std::chrono::milliseconds;

constexpr int busyIterationsPerMillisecond = 10;
// Real time that the kernel gets to deliver what is in flight before the loop counts as idle.
constexpr int settleMilliseconds = 1;

thread_local uv_loop_t* runningLoop = nullptr;
thread_local int busyIterations = 0;

template <class Function>
Function* original(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

int waitInRealTime(int epoll, epoll_event* events, int size, int timeout, const sigset_t* mask) {
  static auto* const wait = original<decltype(::epoll_pwait)>("epoll_pwait");
  return wait(epoll, events, size, timeout, mask);
}

}  // namespace

extern "C" {

int uv_loop_init(uv_loop_t* loop) {
  static auto* const init = original<decltype(::uv_loop_init)>("uv_loop_init");
  faults::stopClocks(std::chrono::system_clock::now());
  return init(loop);
}

int uv_run(uv_loop_t* loop, uv_run_mode mode) {
  static auto* const run = original<decltype(::uv_run)>("uv_run");
  uv_loop_t* outer = runningLoop;
  runningLoop = loop;
  int result = run(loop, mode);
  runningLoop = outer;
  return result;
}

int epoll_pwait(int epoll, epoll_event* events, int size, int timeout, const sigset_t* mask) {
  if (!runningLoop || timeout < 0) return waitInRealTime(epoll, events, size, timeout, mask);
  if (runningLoop->active_reqs.count > 0)
    return waitInRealTime(epoll, events, size, timeout == 0 ? 0 : -1, mask);

  int ready = waitInRealTime(epoll, events, size, timeout == 0 ? 0 : settleMilliseconds, mask);
  if (ready == 0 && timeout > 0) {
    busyIterations = 0;
    faults::letPass(milliseconds(timeout));
  } else if (++busyIterations % busyIterationsPerMillisecond == 0) {
    faults::letPass(milliseconds(1));
  }
  return ready;
}

int epoll_wait(int epoll, epoll_event* events, int size, int timeout) {
  return epoll_pwait(epoll, events, size, timeout, nullptr);
}

}  // extern "C"
