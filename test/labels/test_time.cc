#include <criterion/criterion.h>

#include "base/duration.h"

// The expected values are from `date +%s`.
Test(time, the_forms_of_dockers_since_are_accepted) {
  const std::pair<const char*, int64_t> cases[] = {{"1h30m", 10'000 - 5400},
                                                   {"0", 0},
                                                   {"1d", 10'000 - 86'400},
                                                   {"1769860800.25", 1769860800},
                                                   {"2026-01-31T12:00:00Z", 1769860800},
                                                   {"2026-01-31T12:00:00.123456789Z", 1769860800},
                                                   {"2026-01-31T14:00+02:00", 1769860800},
                                                   {"2026-01-31Z", 1769817600}};
  for (const auto& [text, seconds] : cases)
    cr_expect(base::parseTime(text, 10'000) == seconds, "%s", text);
  cr_expect(base::parseTime("2026-01-31", 0));
}

Test(time, anything_else_is_rejected) {
  for (const char* bad : {"", "soon", ".", "1.2.3", "5x", "2026-13-01", "2026-02-31Z",
                          "2026-01-31T25:00", "2026-01-31 12:00", "2026-01-31T12:00:00Zx"})
    cr_expect(!base::parseTime(bad, 0), "%s", bad);
}
