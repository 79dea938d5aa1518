// When a container counts as well, and what it cannot share with its successor.

#include "workloads/orchestrator/move/container_move.h"

#include <criterion/criterion.h>

#include <string>
#include <vector>

#include "docker/drawn_address.h"

using namespace orchestrator;

Test(container_move, what_runs_and_is_healthy_is_well) {
  auto state = [](const std::string& members) { return "{\"State\":{" + members + "}}"; };
  const std::string runs = R"("Running":true)";
  cr_expect(isHealthy(state(runs)));
  cr_expect(isHealthy(state(runs + R"(,"Health":{"Status":"healthy"})")));
  cr_expect(isHealthy(state(runs + R"(,"Health":{"Status":"none"})")));
  cr_expect(isHealthy(state(runs + R"(,"Health":null)")));
  for (const char* more :
       {R"(,"Health":{"Status":"starting"})", R"(,"Health":{"Status":"unhealthy"})",
        R"(,"Paused":true)", R"(,"Restarting":true)"})
    cr_expect_not(isHealthy(state(runs + more)), "%s", more);
  for (const char* text : {"", "[]", "{", "{}", R"({"State":5})", R"({"State":{"Running":"yes"}})"})
    cr_expect_not(isHealthy(text), "%s", text);
}

Test(container_move, addresses_are_fixed_if_the_client_asked_for_them) {
  docker::CreateRequest spec(
      R"({"NetworkingConfig":{"EndpointsConfig":{)"
      R"("app":{"IPAMConfig":{"IPv4Address":"10.1.0.5","IPv6Address":"fd00::5"}},)"
      R"("other":{"Aliases":["web"]}}}})");
  const std::vector<FixedAddress> both{{"app", "10.1.0.5"}, {"app", "fd00::5"}};
  cr_expect(fixedAddresses(spec) == both);
  std::string drawn = docker::withDrawnAddress("{}", "10.1.0.5", "");
  docker::CreateRequest any(R"({"NetworkingConfig":{"EndpointsConfig":{"app":)" + drawn + "}}}");
  cr_expect(fixedAddresses(any).empty());
}
