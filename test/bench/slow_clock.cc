// A library for LD_PRELOAD that makes the clocks of an event loop run DROVER_SLOWDOWN times slower.
// Nodes that share a few CPUs would otherwise miss each other's deadlines. The time of day slows
// down from the Unix time DROVER_SLOW_SINCE on: if it ran ahead of the monotonic clock, the service
// leader would see a jump and resign.

#include <dlfcn.h>
#include <sys/epoll.h>

#include <algorithm>
#include <climits>
#include <cstdlib>
#include <ctime>

namespace {

int64_t slowdown() {
  static const char* text = std::getenv("DROVER_SLOWDOWN");
  static const int64_t factor = text ? std::max(1L, std::strtol(text, nullptr, 10)) : 1;
  return factor;
}

int64_t slowSince() {
  static const char* text = std::getenv("DROVER_SLOW_SINCE");
  static const int64_t seconds = text ? std::strtol(text, nullptr, 10) : 0;
  return seconds;
}

template <class Function>
Function* original(Function*, const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

}  // namespace

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  constexpr int64_t second = 1'000'000'000;
  static const auto real = original(clock_gettime, "clock_gettime");
  const int result = real(clock, time);
  const bool isTimeOfDay = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
  if (result == 0 && (isTimeOfDay || clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE)) {
    const int64_t origin = isTimeOfDay ? slowSince() : 0;
    const int64_t slowed = ((time->tv_sec - origin) * second + time->tv_nsec) / slowdown();
    *time = {origin + slowed / second, slowed % second};
  }
  return result;
}

int epoll_pwait(int fd, epoll_event* events, int count, int timeout, const sigset_t* signals) {
  static const auto real = original(epoll_pwait, "epoll_pwait");
  const auto longer = static_cast<int>(std::clamp<int64_t>(timeout * slowdown(), -1, INT_MAX));
  return real(fd, events, count, longer, signals);
}

int epoll_wait(int fd, epoll_event* events, int count, int timeout) {
  return epoll_pwait(fd, events, count, timeout, nullptr);
}
