// The containers of a task, and their order.

#include "workloads/services/spec/sidekicks.h"

#include <criterion/criterion.h>

#include <string>

namespace {

// Their names, or what is wrong.
std::string unitWith(const std::string& sidekicks) {
  docker::CreateRequest main(R"({"Image":"a","HostConfig":{"VolumesFrom":["data:ro"]}})");
  main.setLabel("com.docker.swarm.task.name", "t");
  main.setLabel(std::string(services::sidekicksLabel), sidekicks);
  auto unit = services::unitOf(main.body());
  if (!unit.ok()) return unit.why();
  std::string names;
  for (const services::UnitMember& each : unit.value()) names += each.name + " ";
  return names;
}

}  // namespace

Test(sidekicks, come_after_what_they_use) {
  cr_expect_eq(unitWith(R"({"net":{"Image":"a","HostConfig":{"NetworkMode":"container:main"}},
                            "data":{"Image":"a"}})"),
               "t.data t t.net ");
}

Test(sidekicks, what_cannot_run_is_refused) {
  const char* cases[][2] = {
      {"[]", "not a JSON object"},
      {"{}", "outside their task"},
      {R"({"data":1})", "no Image"},
      {R"({"main":{"Image":"a"}})", "not a valid sidekick name"},
      {R"({"a/b":{"Image":"a"}})", "not a valid sidekick name"},
      {R"({"data":{"Image":"a","HostConfig":{"VolumesFrom":["main"]}}})", "cycle"}};
  for (const auto& [label, why] : cases)
    cr_expect_neq(unitWith(label).find(why), std::string::npos, "%s", label);
}
