// Which hooks get repetitions, and in which bodies.

#include "workloads/hooks/alertmanager.h"

#include <criterion/criterion.h>

#include "base/json.h"

namespace {

std::vector<std::string> repeatedTo(const char* hook, const std::vector<hooks::Event>& events) {
  return repeatedBodies(hooks::parseHook(hook).value(), events);
}

}  // namespace

Test(alertmanager, only_its_hooks_get_repetitions_of_the_events_that_they_receive) {
  const std::vector<hooks::Event> events{
      {"alert-firing", "Down.", "a", "", "", 86'400, "", "1", "node-down", "a", true, 60},
      {"node-down", "Down.", "a"}};
  cr_expect(repeatedTo("url=http://a,format=slack", events).empty());
  cr_expect(repeatedTo("exec=/a,format=alertmanager", events).empty());
  cr_expect(repeatedTo("url=http://a,format=alertmanager,event=disk-full", events).empty());
  cr_expect(repeatedTo("url=http://a,format=alertmanager", events) ==
            std::vector<std::string>{
                R"([{"labels":{"alertname":"node-down","instance":"a","container":""},)"
                R"("annotations":{"summary":"Down."}}])"});
  const rapidjson::Document alerts = base::parseJson(
      repeatedTo("url=http://a,format=alertmanager,event=alert-firing", events).at(0));
  cr_assert_eq(base::elements(alerts).size(), 1U);
  cr_expect(base::text(alerts[0], "startsAt").starts_with("1970-01-01T00:01:00"));
  cr_expect(base::text(alerts[0], "endsAt").starts_with("1970-02-01T00:00:00"));
}

Test(alertmanager, many_alerts_are_repeated_in_few_bodies_of_limited_size) {
  const std::vector<hooks::Event> events(
      500, {"alert-firing", std::string(400, '"'), "a", "", "", 5, "", "1", "cpu", "web"});
  const std::vector<std::string> bodies = repeatedTo("url=http://a,format=alertmanager", events);
  size_t count = 0;
  for (const std::string& each : bodies) {
    const rapidjson::Document alerts = base::parseJson(each);
    count += base::elements(alerts).size();
    cr_expect_leq(each.size(), 40'000U);
  }
  cr_expect_eq(count, 500U);
  cr_expect_lt(bodies.size(), 20U);
}
