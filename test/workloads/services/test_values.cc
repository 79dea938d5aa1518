// What is kept of services, tasks, secrets and configs goes round; and what is none is nothing.

#include <criterion/criterion.h>

#include "test/workloads/services/service_stage.h"
#include "test/workloads/services/spec_text.h"
#include "workloads/services/spec/data_object.h"
#include "workloads/services/spec/service.h"
#include "workloads/services/spec/task.h"

using namespace services;
using namespace test;

namespace {

const std::string someId = "0123456789abcdefghijklmno";

}  // namespace

Test(services, are_read_as_they_were_written) {
  Service service = serviceOf(specJson(R"({"Replicated":{"Replicas":3}})", "one"));
  service.id = someId;
  service.index = 7;
  setSpec(service, specJson(R"({"Global":{}})", "two"));
  service.previous = specJson(R"({"Replicated":{"Replicas":3}})", "one");
  service.created = service.updated = "2026-12-23T00:00:00Z";
  service.written = 6;
  service.status = {UpdateStatus::State::paused, seconds(5), seconds(6), "why", 3};
  service.iteration = 2;
  service.auth = "secret";
  service.ports = {{"tcp", 80, 30000, false}, {"udp", 53, 53, true}};
  std::optional<Service> read = decodeService(someId, 7, encode(service));
  cr_assert(read.has_value());
  cr_expect(*read == service);
  cr_expect(read->templates.size() == 2 &&
            read->templateOf(read->templates[1].revision) != read->templateOf(read->revision));
  cr_expect_eq(read->templateOf("gone"), read->templateOf(read->revision));
  for (const char* wrong : {"", "[]", "{}", R"({"Spec":3})"})
    cr_expect_not(decodeService(someId, 1, wrong).has_value(), "%s", wrong);
}

Test(services, keep_no_more_templates_than_there_is_room_for) {
  Service service;
  for (int i = 0; i < 30; i++) setSpec(service, specJson(R"({"Global":{}})", std::to_string(i)));
  cr_expect_eq(service.templates.size(), 10);
  setSpec(service, specJson(R"({"Global":{}})", std::string(300'000, 'x')));
  cr_expect_eq(service.templates.size(), 1);
}

Test(services, keep_the_ports_that_they_were_given) {
  Service service = serviceOf(
      specJson(R"({"Global":{}})", "a", R"(,"EndpointSpec":{"Ports":[{"TargetPort":80}]})"));
  service.ports = {{"tcp", 80, 30001, false}};
  keepPorts(service);
  cr_expect(service.ports == (std::vector<ServicePort>{{"tcp", 80, 30001, false}}));
}

Test(tasks, are_read_as_they_were_written) {
  Task task;
  task.id = someId;
  task.service = "s";
  task.slot = 3;
  task.node = someId;
  task.revision = "r";
  task.image = "busybox";
  task.desired = Desired::shutdown;
  task.state = State::failed;
  task.created = seconds(1);
  task.changed = seconds(2);
  task.ran = seconds(3);
  task.notBefore = seconds(4);
  task.container = "c";
  task.exitCode = 137;
  task.error = "task: non-zero exit (137)";
  cr_expect(decodeTask(someId, encode(task)) == task);
  cr_expect_not(decodeTask("short", encode(task)).has_value());
  for (const char* wrong :
       {"", "{}", R"({"Service":"s","State":99})", R"({"Service":"s","Desired":9})"})
    cr_expect_not(decodeTask(someId, wrong).has_value(), "%s", wrong);
}

Test(tasks, are_known_by_their_containers) {
  Task task;
  task.id = someId;
  task.service = "s";
  task.slot = 12;
  catalog::ContainerFacts facts;
  facts.labels = {{std::string(label::taskId), someId},
                  {std::string(label::taskName), nameOf(task, "web")},
                  {std::string(label::serviceId), "s"},
                  {std::string(label::revision), "r"}};
  std::sort(facts.labels.begin(), facts.labels.end());
  facts.state = "running";
  facts.running = true;
  std::optional<Task> found = taskOf("container", facts, "node");
  cr_assert(found.has_value());
  cr_expect(found->slot == 12 && found->state == State::running && found->container == "container");
  task.slot = 0;
  task.node = someId;
  for (auto& [key, value] : facts.labels)
    if (key == label::taskName) value = nameOf(task, "web");
  cr_expect_eq(taskOf("container", facts, "node")->slot, 0, "a global one");
  facts.labels.erase(facts.labels.begin());
  cr_expect_not(taskOf("container", facts, "node").has_value(), "swarm mode's own");
}

Test(secrets, are_kept_whole_and_shown_without_their_data) {
  std::string spec = R"({"Name":"pw","Labels":{"a":"b"},"Data":"czNjcmV0"})";
  cr_expect_eq(dataFault(DataKind::secret, spec), "");
  DataObject object;
  object.spec = spec;
  std::optional<DataObject> read = decodeData("id", 2, encode(object));
  cr_assert(read.has_value());
  cr_expect(read->name == "pw" && read->labels.at("a") == "b" && dataOf(*read) == "s3cret");
  cr_expect(*read == *decodeData("id", 2, encode(*read)) && read->successor.empty());
  object.successor = "other";
  cr_expect_eq(decodeData("id", 2, encode(object))->successor, "other");
  cr_expect_eq(shown(DataKind::secret, *read).find("czNj"), std::string::npos);
  cr_expect_neq(shown(DataKind::config, *read).find("czNj"), std::string::npos);
}

Test(secrets, have_bounds) {
  auto fault = [](DataKind kind, const std::string& name, size_t size) {
    return dataFault(kind,
                     R"({"Name":")" + name + R"(","Data":")" + std::string(size * 4, 'A') + "\"}");
  };
  cr_expect_eq(fault(DataKind::secret, "a.b-c_d", 170'000), "");
  cr_expect_neq(fault(DataKind::secret, "a", 170'667), "");
  cr_expect_eq(fault(DataKind::config, "a", 170'667), "");
  cr_expect_neq(fault(DataKind::config, "a", 341'334), "");
  for (const char* name : {"", "-a", "a b", "a/b"})
    cr_expect_neq(fault(DataKind::secret, name, 1), "", "%s", name);
  cr_expect_neq(fault(DataKind::secret, std::string(65, 'a'), 1), "");
  cr_expect_neq(fault(DataKind::secret, "a", 0), "");
  cr_expect_neq(dataFault(DataKind::secret, R"({"Name":"a","Data":"%%%%"})"), "");
  cr_expect_neq(dataFault(DataKind::secret, R"({"Name":"a","Data":"AAAA","Driver":{"Name":"x"}})"),
                "");
}
