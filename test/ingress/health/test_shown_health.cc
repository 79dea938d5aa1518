// What clients see of containers that nodes check.

#include "ingress/health/shown_health.h"

#include <criterion/criterion.h>

#include <string>

#include "base/json.h"
#include "test/node_id.h"

using namespace health;
using test::node;

namespace {

const Observations::ByNode observations = {
    {node('a'), {5, true, 0, {{3'000'000'000, 5, true, "200 OK"}}}},
    {node('b'),
     {5, false, 3, {{1'000'000'000, 5, true, "200 OK"}, {2'000'000'001, 5, false, "late"}}}}};

std::string shown(const std::string& state, std::string_view health) {
  return shownInspection(R"({"Id":"0123","State":)" + state + "}", health, observations,
                         [](const cluster::NodeId& id) { return std::string(1, id.text()[0]); });
}

const catalog::ContainerIndex::Entry web = [] {
  catalog::ContainerIndex::Container container;
  container.names = {"web"};
  container.image = "nginx";
  container.labels = {{"env", "prod"}, {"io.drover.health.tcp", "80"}};
  return catalog::ContainerIndex::Entry("0123", std::move(container));
}();

bool passes(const std::string& filters) {
  return passesFilters(*docker::parseFilteredQuery("filters=" + filters), web,
                       "health_status: healthy");
}

}  // namespace

Test(shown_health, an_inspection_tells_who_saw_what) {
  rapidjson::Document json = base::parseJson(shown(R"({"Status":"running"})", "unhealthy"));
  const rapidjson::Value& health = json["State"]["Health"];
  cr_expect_eq(base::text(health, "Status"), "unhealthy");
  cr_expect_eq(base::number(health, "FailingStreak"), 3);
  cr_assert_eq(health["Log"].Size(), 3);
  const rapidjson::Value& second = health["Log"][1];
  cr_expect_eq(base::text(second, "Start"), "1970-01-01T00:00:02.000000001Z");
  cr_expect_eq(base::text(second, "Output"), "from node b: late");
  cr_expect_eq(base::number(second, "ExitCode"), 1);
  cr_expect_eq(base::text(health["Log"][2], "Output"), "from node a: 200 OK");
}

Test(shown_health, what_the_engine_says_itself_stays) {
  const std::string own = R"({"Status":"running","Health":{"Status":"healthy"}})";
  cr_expect_eq(shown(own, ""), R"({"Id":"0123","State":)" + own + "}");
  cr_expect_eq(shown(R"({"Status":"created"})", ""),
               R"({"Id":"0123","State":{"Status":"created"}})");
  cr_expect_neq(shown(R"({"Status":"exited"})", "").find(R"("Status":"unhealthy")"),
                std::string::npos);
  cr_expect_eq(shownInspection("no json", "healthy", observations, {}), "no json");
}

Test(shown_health, an_event_is_like_an_engines) {
  rapidjson::Document json =
      base::parseJson(healthEvent(web, "health_status: healthy", 5'000'000'001));
  cr_expect_eq(base::text(json, "Action"), "health_status: healthy");
  cr_expect_eq(base::text(json["Actor"], "ID"), "0123");
  cr_expect_eq(base::text(json["Actor"]["Attributes"], "name"), "web");
  cr_expect_eq(base::text(json["Actor"]["Attributes"], "env"), "prod");
  cr_expect_eq(base::number(json, "time"), 5);
  cr_expect_eq(base::number(json, "timeNano"), 5'000'000'001u);
}

Test(shown_health, filters_let_events_through_as_engines_do) {
  for (const char* filters :
       {"{}", R"({"event":["health_status"]})", R"({"event":["die","health_status: healthy"]})",
        R"({"type":["container"],"scope":["local"]})", R"({"container":["web"]})",
        R"({"container":["01"]})", R"({"image":["nginx"]})", R"({"label":["env=prod"]})",
        R"({"label":["env"]})", R"({"network":[]})"})
    cr_expect(passes(filters), "%s", filters);
  for (const char* filters :
       {R"({"event":["health_status: unhealthy"]})", R"({"type":["image"]})",
        R"({"container":["db"]})", R"({"image":["redis"]})", R"({"label":["env","x"]})",
        R"({"label":["env=pro"]})", R"({"network":["app"]})"})
    cr_expect_not(passes(filters), "%s", filters);
}
