#include <criterion/criterion.h>

#include "labels/cron.h"

Test(cron_labels, a_container_can_have_several_jobs) {
  const labels::CronJobs found =
      labels::cronJobsOf({{"io.drover.cron.schedule", "0 3 * * *"},
                          {"io.drover.cron.command", "php artisan schedule:run"},
                          {"io.drover.cron.timezone", "Europe/Berlin"},
                          {"io.drover.cron.mail.schedule", "5m"},
                          {"io.drover.cron.mail.command", R"(["send", "a b"])"},
                          {"io.drover.cron.mail.overlap", "replace"}});
  cr_assert_eq(found.jobs.size(), 2);
  cr_expect(found.jobs[0].schedule.zone.name() == "Europe/Berlin" && !found.jobs[0].replaces);
  cr_expect(found.jobs[1].name == "mail" && found.jobs[1].replaces);
  cr_expect(found.jobs[1].command == std::vector<std::string>({"send", "a b"}));
  cr_expect_null(found.ofService());
}

Test(cron_labels, swarm_cronjob_labels_count_only_when_enabled) {
  labels::Labels set{{"swarm.cronjob.schedule", "0 * * * * *"}, {"swarm.cronjob.replicas", "3"}};
  cr_expect(labels::cronJobsOf(set).jobs.empty());
  set["swarm.cronjob.enable"] = "true";
  const labels::CronJobs found = labels::cronJobsOf(set);
  cr_assert_not_null(found.ofService());
  cr_expect_eq(found.ofService()->swarmReplicas, 3);
  set["io.drover.cron.schedule"] = "off";
  cr_expect_not(labels::cronJobsOf(set).jobs.at(0).schedule.isOn());
}

Test(cron_labels, a_problem_names_its_label) {
  const auto problemKey = [](const char* key, const char* value) {
    labels::Labels set{{"io.drover.cron.schedule", "1h"}};
    set[key] = value;
    return labels::cronJobsOf(set).problem.value_or(labels::Problem{}).key;
  };
  for (const auto& [key, value] : {std::pair{"io.drover.cron.schedule", "0 25 * * *"},
                                   {"io.drover.cron.timezone", "Berlin"},
                                   {"io.drover.cron.timezone", "Europe/Berlin"},
                                   {"io.drover.cron.timeout", "0"},
                                   {"io.drover.cron.overlap", "allow"},
                                   {"io.drover.cron.shedule", "1h"},
                                   {"io.drover.cron.A B.schedule", "1h"}})
    cr_expect(problemKey(key, value) == key, "%s=%s", key, value);
  cr_expect(problemKey("io.drover.cron.mail.command", "send") == "io.drover.cron.mail.schedule");
  cr_expect(problemKey("io.drover.cron.mail.schedule", "1h") == "io.drover.cron.mail.command");
}
