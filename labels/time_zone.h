#pragma once

// A time zone of the IANA database, read with cctz from the host's tzdata. A local time is the
// number of seconds since 1970 that a clock in the zone shows.

#include <cstdint>
#include <string>
#include <string_view>

namespace labels {

class TimeZone {
 public:
  // Accepts a name such as Europe/Berlin. Throws BadValue.
  static TimeZone parse(std::string_view text);

  const std::string& name() const { return name_; }
  int64_t localTime(int64_t time) const;

  // When the zone's clocks show a local time.
  struct Occurrence {
    enum class Kind { once, skipped, repeated };
    Kind kind = Kind::once;
    int64_t first = 0, second = 0;  // the same unless it is repeated
    int64_t change = 0;             // when the clocks were changed, unless it occurs once
  };
  Occurrence occurrenceOf(int64_t localTime) const;

 private:
  std::string name_ = "UTC";
};

}  // namespace labels
