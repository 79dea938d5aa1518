#include "operations/monitoring/scrape_targets.h"

#include <criterion/criterion.h>

namespace {

monitoring::RunningContainer exporterNamed(const std::string& name, const std::string& service) {
  monitoring::RunningContainer container;
  container.identity.name = name;
  container.identity.service = service;
  return container;
}

}  // namespace

Test(scrape_targets, the_instance_of_a_task_has_no_id) {
  const std::string task(25, 't'), node(25, 'n');
  const std::vector<std::string> instances = monitoring::instanceLabels(
      {exporterNamed("web.2." + task, "web"), exporterNamed("agent." + node + "." + task, "agent")},
      "db-1");
  cr_expect(instances == std::vector<std::string>({"web.2", "agent.db-1"}));
}

Test(scrape_targets, other_containers_have_their_names_as_instance) {
  const std::string likeTask = "a.1." + std::string(25, 't');
  const std::vector<std::string> instances =
      monitoring::instanceLabels({exporterNamed("plain", ""), exporterNamed(likeTask, ""),
                                  exporterNamed("b", "long-name"), exporterNamed("web.", "web")},
                                 "db-1");
  cr_expect(instances == std::vector<std::string>({"plain", likeTask, "b", "web."}));
}

Test(scrape_targets, two_tasks_of_one_slot_have_different_instances) {
  const std::string first = "web.1." + std::string(25, 'a'),
                    second = "web.1." + std::string(25, 'b');
  const std::vector<std::string> instances = monitoring::instanceLabels(
      {exporterNamed(first, "web"), exporterNamed(second, "web")}, "db-1");
  cr_expect(instances == std::vector<std::string>({"web.1", second}));
}
