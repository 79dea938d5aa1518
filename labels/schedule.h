#pragma once

// When snapshots, backups and scheduled jobs are due, and how long snapshots are kept. Times are
// seconds since 1970. Retention uses the calendar of UTC.

#include <bitset>
#include <chrono>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "labels/time_zone.h"

namespace labels {

class Schedule {
 public:
  // Accepts "off", a duration of at least 5m, or five cron fields. Throws BadValue.
  static Schedule parse(std::string_view text);
  // For a job. It also accepts six fields that start with the second, "@every 90s", any duration
  // from 1s, and the prefix "CRON_TZ=ZONE".
  static Schedule parseForJob(std::string_view text);

  // The zone of the cron fields. A time that daylight saving time skips is due when the clocks
  // change, and one that it repeats is due the first time. A schedule for every hour follows the
  // time that passes instead.
  TimeZone zone;

  bool isOn() const { return every_.count() > 0 || minutes_.any(); }
  // Returns the first run after `time`, or INT64_MAX if the schedule is off. `spread` shifts the
  // runs of a duration, so that not all volumes are due together.
  int64_t nextAfter(int64_t time, uint64_t spread) const;

 private:
  void readCronFields(std::string_view text, bool hasSeconds);
  int64_t nextLocalTime(int64_t localTime) const;

  std::chrono::seconds every_{0};
  std::bitset<60> seconds_ = 1, minutes_;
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
