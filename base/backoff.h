#pragma once

// Exponential backoff: the delay before a retry doubles with each failure, up to a limit. The
// caller passes the time in, so the class reads no clock.

#include <algorithm>
#include <cstdint>

#include "base/time.h"

namespace base {

class Backoff {
 public:
  constexpr Backoff(milliseconds first, milliseconds longest) : first_(first), longest_(longest) {}

  // Returns the delay after `failures` earlier failures in a row. It is never below the first.
  milliseconds delayAfter(uint64_t failures) const {
    milliseconds delay = first_;
    for (; failures > 0 && delay < longest_; failures--) delay = std::min(delay * 2, longest_);
    return delay;
  }

  // Counts a failure and returns the delay before the next attempt.
  milliseconds fail(Time now) {
    const milliseconds delay = delayAfter(failures_++);
    retryAt_ = now + delay;
    return delay;
  }
  // In the past if nothing has failed.
  Time retryAt() const { return retryAt_; }
  void reset() { *this = Backoff(first_, longest_); }

 private:
  milliseconds first_, longest_;
  uint64_t failures_ = 0;
  Time retryAt_;
};

}  // namespace base
