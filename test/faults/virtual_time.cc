#include "test/faults/virtual_time.h"

#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>

namespace faults {
namespace {

constexpr int64_t second = 1'000'000'000;
// The host was booted long ago.
constexpr int64_t sinceBoot = 1'000'000 * second;

std::atomic<bool> stopped{false};
std::atomic<int64_t> dateAtStart{0}, gone{0}, dateSkew{0};  // nanoseconds

int64_t nanoseconds(clockid_t clock) {
  // Only Criterion reads the raw clock, to report how long a test took.
  if (!stopped || clock == CLOCK_MONOTONIC_RAW) {
    timespec real{};
    ::syscall(SYS_clock_gettime, clock, &real);
    return real.tv_sec * second + real.tv_nsec;
  }
  bool isDate = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
  return (isDate ? dateAtStart + dateSkew : sinceBoot) + gone;
}

}  // namespace

void stopClocks(std::chrono::system_clock::time_point date) {
  if (stopped) return;
  dateAtStart = std::chrono::nanoseconds(date.time_since_epoch()).count();
  stopped = true;
}

void letPass(std::chrono::milliseconds time) {
  gone += std::chrono::nanoseconds(time).count();
}

void skewDate(std::chrono::milliseconds skew) {
  dateSkew = std::chrono::nanoseconds(skew).count();
}

std::chrono::milliseconds passed() {
  return std::chrono::milliseconds(gone / 1'000'000);
}

}  // namespace faults

extern "C" {

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  if (clock == CLOCK_THREAD_CPUTIME_ID || clock == CLOCK_PROCESS_CPUTIME_ID)
    return static_cast<int>(::syscall(SYS_clock_gettime, clock, time));
  int64_t now = faults::nanoseconds(clock);
  *time = {now / faults::second, now % faults::second};
  return 0;
}

time_t time(time_t* also) noexcept {
  time_t now = faults::nanoseconds(CLOCK_REALTIME) / faults::second;
  if (also) *also = now;
  return now;
}

int gettimeofday(timeval* time, void*) noexcept {
  int64_t now = faults::nanoseconds(CLOCK_REALTIME);
  *time = {now / faults::second, now % faults::second / 1'000};
  return 0;
}

// Those of the kernel go by its own clock, and are for less than a millisecond here.
int timerfd_settime(int fd, int flags, const itimerspec* asked, itimerspec* before) noexcept {
  itimerspec soon{};
  soon.it_value.tv_nsec = asked->it_value.tv_sec || asked->it_value.tv_nsec ? 1 : 0;
  return static_cast<int>(::syscall(SYS_timerfd_settime, fd, flags, &soon, before));
}

}  // extern "C"
