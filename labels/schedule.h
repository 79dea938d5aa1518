#pragma once

// When snapshots and backups are taken, and how long they are kept. Times are seconds since 1970,
// and calendars are in UTC. Pure.

#include <bitset>
#include <chrono>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace labels {

class Schedule {
 public:
  // Accepts "off", a duration of at least 5m, or five cron fields. Throws BadValue.
  static Schedule parse(std::string_view text);

  bool isOn() const { return every_.count() > 0 || minutes_.any(); }
  // Returns the first run after `time`, or INT64_MAX if the schedule is off. `spread` shifts the
  // runs of a duration, so that not all volumes are due together.
  int64_t nextAfter(int64_t time, uint64_t spread) const;

 private:
  std::chrono::seconds every_{0};
  std::bitset<60> minutes_;
  std::bitset<24> hours_;
  std::bitset<32> days_;
  std::bitset<13> months_;
  std::bitset<7> weekdays_;
  bool matchesEitherDay_ = false;  // both day fields are restricted
};

struct Retention {
  uint32_t last = 0, hourly = 0, daily = 0, weekly = 0, monthly = 0, yearly = 0;

  // Accepts "hourly=24,daily=7". Throws BadValue.
  static Retention parse(std::string_view text);
  // Returns whether each snapshot is kept, by the rules of `restic forget`. `times` are in any
  // order. The newest is always kept.
  std::vector<bool> keeps(std::span<const int64_t> times) const;
};

}  // namespace labels
