// The labels of a service that are rejected, and those that draw a warning.

#include "workloads/services/spec/service_labels.h"

#include <criterion/criterion.h>

namespace {

services::ServiceSpec specWithLabels(const std::string& ofService, const std::string& ofTasks) {
  return services::ServiceSpec(R"({"Name":"web","Labels":{)" + ofService +
                               R"(},"TaskTemplate":{"ContainerSpec":{"Image":"i","Labels":{)" +
                               ofTasks + "}}}}");
}

}  // namespace

Test(service_labels, an_invalid_label_of_ours_is_an_error_and_one_of_traefik_is_not) {
  const struct {
    const char *ofService, *ofTasks, *error;
  } cases[] = {
      {R"("io.drover.lb.web.host":"a.example","io.drover.update.deadline":"1m")", "", ""},
      {"", R"("io.drover.lb.web.host":"a.example","io.drover.lb.web.stiky":"true")",
       "did you mean io.drover.lb.web.sticky?"},
      {R"("io.drover.lb.web.port":"eighty")", "", "io.drover.lb.web.port"},
      {R"("io.drover.update.dedline":"1m")", "", "did you mean io.drover.update.deadline?"},
      {R"("IO.DROVER.LOCK":"true")", "", "did you mean io.drover.lock?"},
      {R"("io.drover.volumes":"emtpy")", "", "io.drover.volumes"},
      {R"("traefik.http.routers.web.rule":"Host(")", "", ""},
      {R"j("traefik.http.routers.t.rule":"Host(`a`)","io.drover.lb.t.response-timeout":"30s")j",
       R"("traefik.http.services.t.loadbalancer.server.port":"80")", ""},
      {R"("traefik.http.routers.web.rule":"Host(","io.drover.lb.web.hots":"a")", "",
       "io.drover.lb.web.hots"},
  };
  for (const auto& each : cases) {
    const auto errors = services::labelErrors(specWithLabels(each.ofService, each.ofTasks));
    cr_assert_eq(errors.size(), *each.error ? 1 : 0, "%s%s", each.ofService, each.ofTasks);
    if (*each.error) cr_expect(errors[0].contains(each.error), "%s", errors[0].c_str());
  }
}

Test(service_labels, a_container_label_on_the_service_draws_a_warning) {
  const std::string label = R"("io.drover.health.http":"80/")";
  cr_expect_eq(services::misplacedLabelWarnings(specWithLabels(label, "")).size(), 1);
  cr_expect(services::misplacedLabelWarnings(specWithLabels(label, label)).empty());
  cr_expect(
      services::misplacedLabelWarnings(specWithLabels(R"("io.drover.lock":"true")", "")).empty());
}

Test(service_labels, a_route_to_tasks_on_the_host_network_is_an_error) {
  const auto errorsOn = [](const std::string& network, const std::string& labels) {
    return services::labelErrors(services::ServiceSpec(
        R"({"Name":"web","Labels":{)" + labels +
        R"(},"TaskTemplate":{"ContainerSpec":{"Image":"i"},"Networks":[{"Target":")" + network +
        R"("}]}})"));
  };
  const std::string route = R"("io.drover.lb.web.host":"a.example")";
  cr_assert_eq(errorsOn("host", route).size(), 1);
  cr_expect(errorsOn("host", route)[0].contains("host network"));
  cr_expect(errorsOn("shop", route).empty());
  cr_expect(errorsOn("host", "").empty());
  cr_expect(errorsOn("host", route + R"(,"io.drover.lb.web.service":"shop/web")").empty());
  cr_expect(errorsOn("host", R"j("traefik.http.routers.t.rule":"Host(`a`)")j").empty());
}
