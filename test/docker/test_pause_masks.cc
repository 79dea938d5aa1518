// Hiding the pauses and the workers of storage. The texts are those of Engine 20.10 and 28.

#include "docker/pause_masks.h"

#include <criterion/criterion.h>

#include "docker/internal_objects.h"

Test(pause_masks, a_list_shows_a_masked_container_as_before) {
  const std::string list =
      R"json([{"Id":"a","State":"paused","Status":"Up 2 minutes (Paused)"},)json"
      R"json({"Id":"b","State":"paused","Status":"Up 2 minutes (Paused)"},)json"
      R"json({"Id":"c","State":"running","Status":"Up 1 second (unhealthy)"},)json"
      R"json({"Id":"d","Names":["/drover.storage.x"]}])json";
  const docker::PauseMasks masks{
      {"a", {true, ""}}, {"b", {false, "healthy"}}, {"c", {false, "healthy"}}};
  cr_expect_eq(docker::maskedList(list, masks),
               R"json([{"Id":"a","State":"running","Status":"Up 2 minutes"},)json"
               R"json({"Id":"b","State":"paused","Status":"Up 2 minutes (Paused)"},)json"
               R"json({"Id":"c","State":"running","Status":"Up 1 second (healthy)"}])json"
               "\n");
}

Test(pause_masks, only_failed_checks_make_a_container_unhealthy) {
  auto health = [](int streak, int lastExit) {
    return docker::healthDespitePause(
        R"({"Config":{"Healthcheck":{"Retries":2}},"State":{"Running":true,"Health":{"Status":"unhealthy",)"
        R"("FailingStreak":)" +
        std::to_string(streak) + R"(,"Log":[{"ExitCode":)" + std::to_string(lastExit) + "}]}}}");
  };
  cr_expect(health(0, 0) == "healthy" && health(1, 1) == "starting" && health(2, 1) == "unhealthy");
}

Test(pause_masks, a_label_does_not_make_an_object_internal) {
  cr_expect(docker::isInternal(R"({"Name":"drover.storage.x"})"));
  cr_expect(docker::isInternal(R"({"Actor":{"ID":"a","Attributes":{"name":"drover.storage.x"}}})"));
  cr_expect(docker::isInternal(R"({"RepoTags":["drover.storage.x:1"]})"));
  cr_expect_not(docker::isInternal(R"({"RepoTags":["app:1","drover.storage.x:1"]})"));
  cr_expect_not(docker::isInternal(R"({"Name":"data","Labels":{"Name":"drover.storage.x"}})"));
}
