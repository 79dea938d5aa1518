// Counts of the last minutes.

#include "operations/alerts/windows.h"

#include <criterion/criterion.h>

using namespace alerts;

Test(windows, a_failure_counts_once_until_it_is_forgotten) {
  FailureWindow window;
  window.add("web", "a", 10);
  window.add("web", "a", 30);
  window.add("web", "b", 20);
  cr_expect_eq(window.counts().at("web"), 2U);
  window.forgetBefore(11);
  cr_expect_eq(window.counts().at("web"), 1U);
  for (int i = 0; i < 500; i++) window.add("web", std::to_string(i), 40);
  cr_expect_eq(window.counts().at("web"), 100U);
  window.forgetBefore(41);
  cr_expect(window.counts().empty());
}

Test(windows, requests_are_summed_over_five_minutes_however_often_a_sample_is_read) {
  RequestWindow window;
  monitoring::Sample sample;
  window.add(sample);
  sample.routes = {{"web", 2, 1}};
  for (sample.time = 1'000; sample.time <= 2'000; sample.time += 10) {
    window.add(sample);
    window.add(sample);
    cr_expect_eq(window.isFull(), sample.time >= 1'300);
  }
  cr_expect_eq(window.totals().at("web").requests, 600);
  cr_expect_eq(window.totals().at("web").errors, 300);
  sample.time = 500;
  window.add(sample);
  cr_expect(window.totals().empty() && !window.isFull());
}
