#include "operations/monitoring/rates.h"

#include <criterion/criterion.h>

Test(rates, new_and_restarted_containers_have_no_spike) {
  monitoring::Counters before, now;
  now.seconds = 10;
  before.containers["a"].cpuSeconds = 100;
  now.containers["a"].cpuSeconds = 105;
  now.containers["a"].periods = 100;
  now.containers["a"].throttledPeriods = 25;
  now.containers["new"].cpuSeconds = 500;
  before.containers["restarted"].cpuSeconds = 100;
  now.containers["restarted"].cpuSeconds = 1;
  before.containers["removed"].cpuSeconds = 1;
  const monitoring::Sample sample = monitoring::sampleBetween(before, now, 1);
  cr_assert_eq(sample.containers.size(), 3);
  cr_expect(sample.containers[0].cpu == 0.5 && sample.containers[0].throttled == 0.25);
  cr_expect(sample.containers[1].cpu == 0 && sample.containers[2].cpu == 0);
}

Test(rates, backends_of_a_route_are_added_across_a_reload) {
  monitoring::Counters before, now;
  now.seconds = 10;
  before.routes = {{"r1", {"web", 100, 10, 0}}, {"r2", {"web", 900, 90, 0}}};
  now.routes = {{"r1", {"web", 130, 10, 1}}, {"r2", {"web", 10, 5, 5}}};
  const monitoring::Sample sample = monitoring::sampleBetween(before, now, 1);
  cr_assert_eq(sample.routes.size(), 1);
  const monitoring::RouteUsage& web = sample.routes[0];
  cr_expect(web.requests == 4 && web.errors == 0.5 && web.latency == 2);
}
