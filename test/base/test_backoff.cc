#include "base/backoff.h"

#include <criterion/criterion.h>

using namespace std::chrono_literals;

Test(backoff, doubles_up_to_the_limit) {
  base::Backoff backoff(100ms, 350ms);
  const base::Time now(1h);
  cr_expect(backoff.retryAt() <= now);
  for (base::milliseconds expected : {100ms, 200ms, 350ms, 350ms}) {
    cr_expect(backoff.fail(now) == expected);
    cr_expect(backoff.retryAt() == now + expected);
  }
  backoff.reset();
  cr_expect(backoff.retryAt() <= now);
  cr_expect(backoff.fail(now) == 100ms);
}

Test(backoff, neither_overflows_nor_falls_below_the_first_delay) {
  cr_expect(base::Backoff(1s, 1h).delayAfter(UINT64_MAX) == 1h);
  cr_expect(base::Backoff(2h, 1h).delayAfter(3) == 2h);
}
