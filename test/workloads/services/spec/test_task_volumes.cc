#include "workloads/services/spec/task_volumes.h"

#include <criterion/criterion.h>

#include <string>

#include "test/workloads/services/service_stage.h"

namespace {

services::TaskVolumes volumesWith(const std::string& mode, const std::string& mount) {
  services::Task task;
  task.slot = 2;
  const std::string container =
      R"({"Image":"i","Mounts":[{"Target":"/d","Type":"volume",)" + mount + "}]}";
  return services::volumesOf(
      test::serviceOf(R"({"Name":"db","Mode":)" + mode + R"(,"TaskTemplate":{"ContainerSpec":)" +
                      container + "}}"),
      task);
}

}  // namespace

Test(task_volumes, only_a_local_volume_of_one_task_holds_it) {
  const std::string one = R"({"Replicated":{"Replicas":1}})",
                    many = R"({"Replicated":{"Replicas":3}})";
  cr_expect_eq(volumesWith(one, R"("Source":"data")").single.at(0), "data");
  cr_expect_eq(volumesWith(many, R"("Source":"data{{.Task.Slot}}")").single.at(0), "data2");
  const char* nfs =
      R"("Source":"data","VolumeOptions":{"DriverConfig":{"Options":{"device":":/a"}}})";
  for (const services::TaskVolumes& each :
       {volumesWith(many, R"("Source":"data")"),
        volumesWith(R"({"Global":{}})", R"("Source":"data")"), volumesWith(one, nfs)})
    cr_expect(each.single.empty() && each.hasPerNode);
  for (const char* mount : {R"("Source":"")", R"("Source":"{{.Task.ID}}")",
                            R"("Source":"data","VolumeOptions":{"DriverConfig":{"Name":"sshfs"}})"})
    cr_expect(volumesWith(one, mount).single.empty(), "%s", mount);
}

Test(task_volumes, a_volume_is_new_only_if_no_node_may_have_it) {
  using Node = services::VolumeEvidence::Node;
  const services::StoredHome onA{"a", "", services::Instant(100)};
  cr_expect_eq(services::homeOf({}), "");
  cr_expect_eq(services::homeOf({.holders = {}, .stored = onA}), "", "it was removed");
  cr_expect_eq(services::homeOf({.holders = {"b"}, .stored = onA, .storedNode = Node::silent}),
               "a");
  cr_expect_eq(services::homeOf({.holders = {}, .stored = onA, .storedNode = Node::removed}), "a");
  cr_expect_eq(services::homeOf({.holders = {"b"}, .stored = onA, .storedNode = Node::removed}),
               "b");
  cr_expect_eq(services::homeOf({.holders = {}, .assigned = "c"}), "c");
}

Test(task_volumes, of_two_copies_the_one_used_last_counts) {
  const services::StoredHome onA{"a", "", services::Instant(100)};
  services::Task previous;
  previous.node = "b";
  previous.state = services::State::shutdown;
  const services::VolumeEvidence evidence{
      .holders = {"b", "a"}, .previous = &previous, .stored = onA};
  previous.changed = services::Instant(99);
  cr_expect_eq(services::homeOf(evidence), "a");
  previous.changed = services::Instant(101);
  cr_expect_eq(services::homeOf(evidence), "b");
}
