// The limits and the formats of the ledger.

#include "operations/alerts/ledger.h"

#include <criterion/criterion.h>

using namespace alerts;

Test(ledger, its_largest_form_fits_in_an_object) {
  Alerts ledger;
  LedgerChange change{{}, {}, {}, std::string(25, 's'), 2'000'000'000};
  for (int i = 0; i < 1'000; i++) {
    const Subject subject{std::string(64, 'r'), std::string(252, '"') + std::to_string(i),
                          std::string(253, 'n')};
    change.decisions.fire.push_back(
        {std::to_string(i), subject, std::string(401, '"'), change.sender, change.now});
  }
  cr_expect(applyChange(ledger, change));
  cr_expect_eq(ledger.size(), maxFiringAlerts);
  cr_expect_not(applyChange(ledger, change));

  for (const Alert& each : ledger) change.decisions.resolve.insert(each.id);
  cr_expect(applyChange(ledger, change));
  cr_expect_eq(ledger.size(), maxFiringAlerts + maxResolvedAlerts);
  cr_expect_lt(encodeAlerts(ledger).size(), 1024U * 1024);
}

Test(ledger, an_outage_is_resolved_once) {
  const Alert outage{"1", {"quorum-lost", "cluster", "a"}, "No quorum.", "", 5, 0, "first"};
  Alerts ledger;
  cr_expect(applyChange(ledger, {{}, {outage}, {}, "second", 9}));
  cr_expect_not(applyChange(ledger, {{}, {outage}, {}, "third", 10}));
  const std::vector<hooks::Event> events = Outbox().takeNew(ledger, "second");
  cr_assert_eq(events.size(), 1U);
  cr_expect_eq(hooks::encode(events[0]),
               R"({"Event":"alert-resolved","Text":"Resolved: No quorum.","Node":"a","Alert":"1",)"
               R"("Rule":"quorum-lost","Object":"cluster","Time":9})");
}

Test(ledger, only_alerts_without_an_older_event_reach_hooks_that_list_no_events) {
  const Alerts ledger{{"1", {"node-down", "a"}, "", "", 5, 0, "me"},
                      {"2", {"cpu", "a"}, "", "", 5, 0, "me"}};
  const std::vector<hooks::Event> events = Outbox().takeNew(ledger, "me");
  cr_expect(events.at(0).isOptIn && !events.at(1).isOptIn);
}

Test(ledger, formats) {
  const char* stored = R"([{"id":"1","rule":"cpu","object":"a","node":"a","message":"Busy.",)"
                       R"("owner":"x","since":5,"resolved":0,"sender":""}])";
  cr_expect_eq(encodeAlerts(decodeAlerts(stored)), stored);
  cr_expect_eq(
      base::encodeJson(shownAlerts(decodeAlerts(stored), {{"", "cpu", ""}}, {"b"})),
      R"({"Alerts":[{"ID":"1","Rule":"cpu","Object":"a","Node":"a","State":"firing",)"
      R"("Message":"Busy.","Since":5,"Resolved":0,"Silenced":true}],"Unreachable":["b"]})");
  for (const char* text : {"", "{}", "[1,{}]"}) cr_expect(decodeAlerts(text).empty());
}

Test(ledger, the_current_state_of_each_sent_alert_is_repeated) {
  const Alerts ledger{{"ended", {"cpu", "a"}, "", "", 5, 1'500, "other"},
                      {"again", {"cpu", "a"}, "", "", 1'600, 0, "other"},
                      {"recent", {"cpu", "b"}, "", "", 5, 1'100, "other"},
                      {"old", {"cpu", "c"}, "", "", 5, 1'099, "other"},
                      {"silenced", {"cpu", "d"}, "", "", 5, 0, ""},
                      {"down", {"node-down", "e", "e"}, "", "", 7, 0, "other"},
                      {"outage", {"quorum-lost", "cluster"}, "", "", 6, 0, "other"}};
  auto repeated = [&](bool hasQuorum) {
    std::string text;
    for (const hooks::Event& each : eventsToRepeat(ledger, hasQuorum, 2'000))
      text += each.name + " " +
              (each.alert.empty() ? each.node : each.alert + " " + std::to_string(each.time)) +
              ", ";
    return text;
  };
  cr_expect_eq(repeated(true),
               "alert-firing again 2000, alert-firing down 2000, node-down e, "
               "alert-firing outage 2000, alert-resolved recent 1100, ");
  cr_expect_eq(repeated(false), "alert-firing outage 2000, ");
}
