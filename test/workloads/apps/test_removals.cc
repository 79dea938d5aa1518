// When a deploy removes a service that it drops.

#include "workloads/apps/model/removals.h"

#include <criterion/criterion.h>

Test(removals, a_dropped_service_conflicts_only_with_what_another_one_gains) {
  const std::string plain = R"({"Name":"a","TaskTemplate":{"ContainerSpec":{"Image":"a"}}})";
  const std::string holders[] = {
      R"({"Name":"a","EndpointSpec":{"Ports":[{"PublishedPort":8080,"TargetPort":80}]}})",
      R"({"Name":"a","TaskTemplate":{"Networks":[{"Target":"n","Aliases":["db"]}]}})",
      R"({"Name":"a","TaskTemplate":{"ContainerSpec":{"Mounts":[{"Source":"v","Target":"/v"}]}}})",
      R"({"Name":"a","TaskTemplate":{"Networks":[{"Target":"host"}]}})"};
  for (const std::string& holder : holders) {
    apps::StackSpecs live, wanted;
    live.services = {{"old", holder}};
    wanted.services = {{"new", plain}};
    cr_expect_not(apps::conflictsWithRevision("old", live, wanted), "%s", holder.c_str());
    wanted.services["new"] = holder;
    cr_expect(apps::conflictsWithRevision("old", live, wanted), "%s", holder.c_str());
    live.services["new"] = holder;
    cr_expect_not(apps::conflictsWithRevision("old", live, wanted), "%s", holder.c_str());
  }
}

Test(removals, a_route_is_handed_over_without_a_gap_only_if_its_guards_stay) {
  const auto routed = [](const std::string& more) {
    return R"({"Name":"a","Labels":{"io.drover.lb.web.host":"a.example")" + more + "}}";
  };
  apps::StackSpecs live, wanted;
  live.services = {{"old", routed("")}};
  wanted.services = {{"new", routed(R"(,"io.drover.lb.web.port":"81")")}};
  wanted.services["docs"] = R"({"Name":"b","Labels":{"io.drover.lb.docs.host":"b.example"}})";
  cr_expect_not(apps::conflictsWithRevision("old", live, wanted));
  wanted.services["new"] = routed(R"(,"io.drover.lb.web.allow":"10.0.0.0/8")");
  cr_expect(apps::conflictsWithRevision("old", live, wanted));
}

Test(removals, a_dropped_service_goes_first_if_it_would_get_all_requests_of_a_new_route) {
  const auto routed = [](const std::string& route, const std::string& hosts) {
    return R"({"Name":"a","Labels":{"io.drover.lb.)" + route + R"(.host":")" + hosts + R"("}})";
  };
  apps::StackSpecs live, wanted;
  live.services = {{"old", routed("app", "a.example,www.a.example")}};
  wanted.services = {{"new", routed("web", "a.example")}};
  cr_expect(apps::conflictsWithRevision("old", live, wanted));
  wanted.services = {{"new", routed("web", "a.example,www.a.example,b.example")}};
  cr_expect_not(apps::conflictsWithRevision("old", live, wanted));
  live.services["other"] = routed("b", "b.example");
  cr_expect(apps::conflictsWithRevision("old", live, wanted));
}

Test(removals, an_equal_middleware_of_a_new_service_is_no_conflict) {
  const auto routed = [](const std::string& route, const std::string& prefix) {
    const std::string router = R"("traefik.http.routers.)" + route;
    return R"({"Name":"a","Labels":{)" + router + R"(.rule":"Host(`)" + route + "`)\"," + router +
           R"(.middlewares":"m","traefik.http.services.)" + route +
           R"(.loadbalancer.server.port":"80","traefik.http.middlewares.m.addprefix.prefix":")" +
           prefix + R"("}})";
  };
  apps::StackSpecs live, wanted;
  live.services = {{"old", routed("web", "/a")}};
  wanted.services = {{"new", routed("web", "/a")}, {"docs", routed("docs", "/a")}};
  cr_expect_not(apps::conflictsWithRevision("old", live, wanted));
  wanted.services["new"] = routed("web", "/b");
  cr_expect(apps::conflictsWithRevision("old", live, wanted));
}

Test(removals, a_service_gains_its_data_with_its_first_replica) {
  const auto database = [](const char* replicas, const char* source) {
    return std::string(R"({"Name":"a","Mode":{"Replicated":{"Replicas":)") + replicas +
           R"(}},"TaskTemplate":{"ContainerSpec":{"Mounts":[{"Source":")" + source + R"("}]}}})";
  };
  for (const char* source : {"data", "/etc/localtime"}) {
    apps::StackSpecs live, wanted;
    live.services = {{"old", database("1", source)}, {"new", database("0", source)}};
    wanted.services = {{"new", database("1", source)}};
    cr_expect_eq(apps::conflictsWithRevision("old", live, wanted), source[0] != '/', "%s", source);
  }
}
