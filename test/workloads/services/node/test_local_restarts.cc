// Which tasks a node starts again by itself.

#include "workloads/services/node/local_restarts.h"

#include <criterion/criterion.h>

using namespace services;

namespace {

const cluster::NodeId home = *cluster::NodeId::parse("aaaaaaaaaaaaaaaaaaaaaaaa1");

// Of the service's slot, made in this second.
void add(catalog::ContainerIndex& index, const std::string& id, const char* slot, const char* state,
         int64_t created) {
  catalog::ContainerFacts facts;
  facts.state = state;
  facts.running = facts.state == "running";
  facts.created = created;
  facts.labels = {{std::string(label::taskId), "bbbbbbbbbbbbbbbbbbbbbbbb" + id},
                  {std::string(label::serviceId), "web"},
                  {std::string(label::taskName), std::string("web.") + slot + ".x"},
                  {std::string(label::revision), "1"}};
  std::sort(facts.labels.begin(), facts.labels.end());
  index.put(home, id, std::move(facts), 1);
}

}  // namespace

Test(local_restarts, concern_the_last_task_of_each_place) {
  catalog::ContainerIndex index;
  add(index, "1", "1", "exited", 10);
  add(index, "2", "1", "running", 20);
  add(index, "3", "2", "exited", 10);
  add(index, "4", "2", "exited", 5);
  add(index, "5", "3", "created", 10);
  add(index, "6", "4", "exited", 10);
  add(index, "7", "4", "exited", 20);
  index.put(home, "other", {}, 1);
  auto isWanted = [](const Task& task) { return task.container != "7"; };
  std::vector<Task> found = endedTasks(std::string(home.text()), index.of(home), isWanted);
  cr_assert_eq(found.size(), 2);
  cr_expect_eq(found[0].container, "3", "the later one");
  cr_expect_eq(found[1].container, "6", "the one that is wanted");
}
