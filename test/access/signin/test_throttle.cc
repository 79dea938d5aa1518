// Delays after wrong passwords, and the queue of drover-signin.

#include "access/signin/throttle.h"

#include <criterion/criterion.h>

namespace {

using Attempt = signin::Throttle::Attempt;

// Returns the value of Retry-After, or 0 if the attempt may begin.
int64_t retryAfter(signin::Throttle& throttle, const Attempt& attempt, base::Time now) {
  try {
    throttle.begin(attempt, now);
    return 0;
  } catch (const signin::TooManyAttempts& error) {
    return error.seconds;
  }
}

}  // namespace

Test(throttle, the_delay_doubles_after_five_failures_and_a_success_ends_it) {
  signin::Throttle throttle;
  const Attempt anna("", "anna", "192.0.2.1");
  base::Time now;
  for (const int64_t expected : {0, 0, 0, 0, 1, 2, 4, 8, 16}) {
    cr_assert_eq(retryAfter(throttle, anna, now), 0);
    throttle.end(anna, false, now);
    cr_assert_eq(retryAfter(throttle, anna, now), expected);
    now += std::chrono::seconds(expected);
  }
  cr_expect_eq(retryAfter(throttle, anna, now), 0);
  cr_expect_gt(retryAfter(throttle, anna, now), 0, "a parallel attempt");
  throttle.end(anna, true, now);
  cr_expect_eq(retryAfter(throttle, anna, now), 0);
}

Test(throttle, other_names_and_networks_are_not_delayed) {
  signin::Throttle throttle;
  for (int i = 0; i < 5; i++) throttle.end({"corp", "anna", "2001:db8::1"}, false, {});
  cr_expect_eq(retryAfter(throttle, {"corp", " ANNA", "2001:db8::2"}, {}), 1);
  cr_expect_eq(retryAfter(throttle, {"corp", "anna", "2001:db8:0:1::1"}, {}), 0);
  cr_expect_eq(retryAfter(throttle, {"corp", "bob", "2001:db8::1"}, {}), 0);
  cr_expect_eq(retryAfter(throttle, {"", "anna", "2001:db8::1"}, {}), 0);
  cr_expect(signin::networkOf("::ffff:192.0.2.1") != signin::networkOf("::ffff:192.0.2.2"));
}

Test(throttle, an_address_that_tries_many_names_is_delayed_even_after_a_success) {
  signin::Throttle throttle;
  for (int i = 0; i < 50; i++) throttle.end({"", std::to_string(i), "192.0.2.1"}, false, {});
  throttle.end({"", "own", "192.0.2.1"}, true, {});
  cr_expect_eq(retryAfter(throttle, {"", "next", "192.0.2.1"}, {}), 1);
}

Test(throttle, failures_are_forgiven_and_memory_is_bounded) {
  signin::FailureCounts counts(2, std::chrono::minutes(1));
  for (int i = 0; i < 20; i++) counts.fail("a", {});
  cr_expect(counts.waitOf("a", {}) == std::chrono::minutes(1));
  const base::Time later = base::Time() + std::chrono::minutes(20);
  counts.fail("a", later);
  cr_expect_eq(counts.waitOf("a", later).count(), 0);
  for (size_t i = 0; i < signin::FailureCounts::maxKeys + 5; i++)
    counts.fail(std::to_string(i), later);
  cr_expect_eq(counts.size(), signin::FailureCounts::maxKeys);
}
