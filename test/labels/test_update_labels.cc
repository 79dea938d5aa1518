#include "labels/update_labels.h"

#include <criterion/criterion.h>

#include "labels/decode.h"

Test(update_labels, values_are_checked) {
  const char* cases[][3] = {{labels::updateOrderLabel, "start-first", "first"},
                            {labels::updateDeadlineLabel, "1s", "999ms"},
                            {labels::sharedDataLabel, "true", "maybe"},
                            {labels::imageWatchLabel, "5m", "5"},
                            {labels::imageActionLabel, "notify", "mail"}};
  for (const auto& [key, good, bad] : cases) {
    labels::Labels given{{"com.docker.compose.container-number", "1"},
                         {labels::imageWatchLabel, "1h"}};
    given[key] = good;
    cr_expect(!labels::decode(given).problem && labels::decode(given).warnings.empty(), "%s", key);
    given[key] = bad;
    cr_expect(labels::decode(given).problem.has_value(), "%s", key);
  }
  cr_expect(labels::updateDeadlineOf({}) == std::chrono::minutes(10));
}

Test(update_labels, only_a_replica_of_compose_starts_first) {
  labels::Labels given{{labels::updateOrderLabel, "start-first"}};
  cr_expect(!labels::startsFirst(given) && labels::decode(given).warnings.size() == 1);
  given["com.docker.compose.container-number"] = "1";
  cr_expect(labels::startsFirst(given));
  for (const char* key : {"com.docker.compose.oneoff", "com.docker.swarm.task.id"}) {
    labels::Labels other = given;
    other[key] = "True";
    cr_expect(!labels::startsFirst(other), "%s", key);
  }
}
