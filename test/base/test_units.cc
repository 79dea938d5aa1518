#include <criterion/criterion.h>

#include "base/duration.h"
#include "base/rfc3339.h"
#include "base/size.h"
#include "base/text.h"

Test(byte_sizes, units_are_powers_of_1024) {
  for (const char* text : {"67108864", "65536k", "64m", "64MB", "64MiB"})
    cr_expect(base::parseByteSize(text) == 67'108'864, "%s", text);
  cr_expect(base::parseByteSize("1.5k") == 1'536);
  for (const char* text : {"", "MiB", "-1", "1x", "8388608t"})
    cr_expect(!base::parseByteSize(text), "%s", text);
  cr_expect(base::byteSizeText(67'108'864) == "64MiB" && base::byteSizeText(1'025) == "1025B");
}

Test(units, times_and_sizes_are_short) {
  cr_expect(base::parseTime("2026-01-31T14:00:00.5+02:00", 0) == 1'769'860'800);
  cr_expect(!base::parseTime("", 0));
  cr_expect_eq(
      base::joined({base::ageOf(-3), base::ageOf(119), base::ageOf(120), base::ageOf(172'800)}),
      "0s, 119s, 2m, 2d");
  cr_expect_eq(
      base::joined({base::shortSize(0), base::shortSize(999'999), base::shortSize(1'234'000'000)}),
      "0B, 1MB, 1.23GB");
  cr_expect_eq(base::durationText(std::chrono::seconds(5'405)), "1h30m5s");
  cr_expect_eq(base::timeText(1'769'860'800), "2026-01-31T12:00:00Z");
}
