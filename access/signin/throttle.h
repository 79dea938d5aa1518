#pragma once

// Delays password attempts after failures, without locking anybody out. Pure.

#include <cstdint>
#include <list>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/api_error.h"
#include "base/time.h"

namespace signin {

class TooManyAttempts : public base::TooManyRequests {
 public:
  TooManyAttempts(const std::string& cause, base::milliseconds wait);
};

// Counts failures by key. Beyond the free ones, the delay doubles from one second up to `longest`.
// One failure is forgiven in each period of that length.
class FailureCounts {
 public:
  FailureCounts(uint64_t free, base::milliseconds longest) : free_(free), longest_(longest) {}

  // Returns the time until the next attempt, or zero.
  base::milliseconds waitOf(const std::string& key, base::Time now) const;
  // Starts the delay before the outcome is known, so that parallel attempts gain nothing.
  void begin(const std::string& key, base::Time now);
  void fail(const std::string& key, base::Time now);
  void forget(const std::string& key);
  size_t size() const { return index_.size(); }

  // Beyond this, the key whose last failure is the oldest is dropped.
  static constexpr size_t maxKeys = 10'000;

 private:
  struct Count {
    std::string key;
    uint64_t failures = 0;
    base::Time forgivenUntil = {}, nextAttempt = {};
  };
  void update(Count& count, uint64_t newFailures, base::Time now) const;

  const uint64_t free_;
  const base::milliseconds longest_;
  std::list<Count> counts_;  // by their last failure
  std::unordered_map<std::string, std::list<Count>::iterator> index_;
};

// Returns the address, or the /64 network of an IPv6 address, which one client can hold whole.
std::string networkOf(const std::string& address);

class Throttle {
 public:
  struct Attempt {
    Attempt(std::string_view provider, std::string_view name, const std::string& address);
    std::string network, nameAndNetwork;
  };

  // Throws TooManyAttempts.
  void begin(const Attempt& attempt, base::Time now);
  void end(const Attempt& attempt, bool hasSucceeded, base::Time now);

 private:
  FailureCounts names_{5, std::chrono::minutes(5)};
  FailureCounts networks_{50, std::chrono::minutes(1)};
};

}  // namespace signin
