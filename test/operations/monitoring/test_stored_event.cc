#include "operations/monitoring/stored_event.h"

#include <criterion/criterion.h>

Test(stored_event, exec_events_and_malformed_events_are_not_kept) {
  for (const char* each : {R"({"Action":"exec_start: mysql -psecret","timeNano":1})",
                           R"({"Action":"start"})", R"({"timeNano":1})", "[1]", "{"})
    cr_expect_not(monitoring::toStoredEvent(each, "a").has_value(), "%s", each);
}

Test(stored_event, a_large_event_loses_its_labels) {
  const std::string event = R"({"Action":"die","Actor":{"ID":"c","Attributes":{"big":")" +
                            std::string(monitoring::maxEventBytes, 'x') +
                            R"(","name":"web"}},"timeNano":1})";
  cr_expect(
      monitoring::toStoredEvent(event, "a").value().json ==
      R"({"Action":"die","Actor":{"ID":"c","Attributes":{"name":"web"}},"timeNano":1,"Node":"a"})");
}

Test(stored_event, the_newest_of_all_nodes_are_returned) {
  cr_expect(base::encodeJson(monitoring::mergeEvents(
                {R"([{"timeNano":3},{"timeNano":1}])", R"([7,{"timeNano":2}])", "{"}, 2)) ==
            R"({"Events":[{"timeNano":3},{"timeNano":2}],"Unreachable":[]})");
}
