// How many tasks a service chooses to have.

#include "workloads/services/leader/autoscaler.h"

#include <criterion/criterion.h>

#include "labels/problem.h"

using services::wantedTasks;

Test(autoscaler, there_are_as_many_as_bring_the_average_to_what_is_asked_for) {
  const labels::Autoscale asked = labels::parseAutoscale("min=2, max=10, cpu=50, memory=80");
  cr_expect_eq(wantedTasks(asked, 4, {100, 0}), 8);
  cr_expect_eq(wantedTasks(asked, 4, {26, 0}), 3);
  cr_expect_eq(wantedTasks(asked, 4, {54, 20}), 4, "within a tenth nothing changes");
  cr_expect_eq(wantedTasks(asked, 4, {10, 160}), 8, "the larger number counts");
  cr_expect_eq(wantedTasks(asked, 4, {1e12, 0}), 10);
  cr_expect_eq(wantedTasks(asked, 4, {0, 0}), 2);
  cr_expect_eq(wantedTasks(asked, 1, {50, 0}), 2);
}

Test(autoscaler, labels_that_make_no_sense_are_refused) {
  for (const char* each : {"", "min=2", "max=3", "min=3,max=2,cpu=1", "max=3,cpu=0", "max=3,cpus=1",
                           "max=3,cpu=1,every=1", "max=3,cpu=50%"}) {
    bool isRefused = false;
    try {
      labels::parseAutoscale(each);
    } catch (const labels::BadValue& fault) {
      isRefused = !fault.what.empty();
    }
    cr_expect(isRefused, "%s", each);
  }
}

Test(autoscaler, interval_and_cooldown_are_also_read_under_their_earlier_names) {
  const labels::Autoscale asked = labels::parseAutoscale("max=3,cpu=1,interval=2s,cooldown=1m");
  cr_expect(asked.every == std::chrono::seconds(2) && asked.calm == std::chrono::minutes(1));
  cr_expect(labels::parseAutoscale("max=3,cpu=1,every=2s,calm=1m") == asked);
}
