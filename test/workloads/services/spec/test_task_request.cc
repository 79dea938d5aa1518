// What an engine is asked for to make a task's container.

#include "workloads/services/spec/task_request.h"

#include <criterion/criterion.h>

#include "docker/create_request.h"
#include "labels/decode.h"
#include "test/workloads/services/service_stage.h"
#include "workloads/services/spec/template.h"

using namespace services;
using namespace test;

namespace {

const TaskNode node{"nodeid", "host-1", "linux", "x86_64"};

Task taskAt(uint64_t slot) {
  Task task;
  task.id = "0123456789abcdefghijklmno";
  task.slot = slot;
  return task;
}

TaskRequest asked(const std::string& container, const std::string& more = "") {
  Service service =
      serviceOf(R"({"Name":"web","Labels":{"tier":"front"},"TaskTemplate":{"ContainerSpec":{)"
                R"("Image":"busybox:1")" +
                container + "}" + more + "}}");
  Task task = taskAt(2);
  task.revision = service.revision;
  return requestOf(service, task, node, [](const std::string& name) { return "net-" + name; });
}

}  // namespace

Test(task_request, its_container_keeps_the_reservations) {
  const TaskRequest made =
      asked("", R"(,"Resources":{"Reservations":{"NanoCPUs":1500000000,"MemoryBytes":8388608}})");
  const labels::Resources reserve = labels::decode(made.body).policy.reserve;
  cr_expect_eq(reserve.nanoCpus, 1'500'000'000u);
  cr_expect_eq(reserve.memory, 8'388'608u);
  cr_expect(asked("").body.find("io.drover.reserve") == std::string::npos);
}

Test(task_request, swap_is_added_to_the_memory_limit) {
  const auto has = [](const std::string& members, const char* expected) {
    const std::string resources = R"(,"Resources":{"Limits":{"MemoryBytes":8388608})" + members;
    return asked("", resources + "}").body.find(expected) != std::string::npos;
  };
  cr_expect(has(R"(,"SwapBytes":1000)", R"("MemorySwap":8389608)"));
  cr_expect(has(R"(,"SwapBytes":0)", R"("MemorySwap":8388608)"));
  cr_expect(has(R"(,"SwapBytes":-1)", R"("MemorySwap":-1)"));
  cr_expect(has(R"(,"SwapBytes":9223372036854775807)", R"("MemorySwap":-1)"));
  cr_expect(has(R"(,"MemorySwappiness":0)", R"("MemorySwappiness":0)"));
  cr_expect_not(has("", "MemorySwap"));
}

Test(task_request, has_the_containers_settings) {
  TaskRequest made = asked(
      R"(,"Command":["sh"],"Args":["-c"],"Env":["A=1"],"Dir":"/w","User":"1:2","TTY":true,)"
      R"("StopGracePeriod":3000000000,"ReadOnly":true,"Hosts":["10.0.0.1 db store"],)"
      R"("CapabilityAdd":["CAP_NET_ADMIN"],"Privileges":{"NoNewPrivileges":true},)"
      R"("DNSConfig":{"Nameservers":["1.1.1.1"]},"Mounts":[{"Type":"volume","Source":"d","Target":"/d"}])",
      R"(,"Resources":{"Limits":{"NanoCPUs":1000000000,"MemoryBytes":8388608,"Pids":9}},)"
      R"("LogDriver":{"Name":"json-file","Options":{"max-size":"1m"}},)"
      R"("Networks":[{"Target":"back","Aliases":["w"]}])");
  cr_expect_eq(made.fault, "");
  cr_expect_eq(made.image, "busybox:1");
  for (const char* part : {R"("Entrypoint":["sh"],"Cmd":["-c"])",
                           R"("WorkingDir":"/w")",
                           R"("User":"1:2")",
                           R"("Tty":true)",
                           R"("StopTimeout":3)",
                           R"("ReadonlyRootfs":true)",
                           R"("db:10.0.0.1")",
                           R"("CapAdd":["CAP_NET_ADMIN"])",
                           R"("no-new-privileges=true")",
                           R"("Dns":["1.1.1.1"])",
                           R"("Source":"d","Target":"/d")",
                           R"("NanoCpus":1000000000)",
                           R"("Memory":8388608)",
                           R"("PidsLimit":9)",
                           R"("Type":"json-file","Config":{"max-size":"1m"})",
                           R"("NetworkMode":"net-back")",
                           R"("net-back":{"Aliases":["web","w"]})",
                           R"("RestartPolicy":{"Name":"no"})",
                           R"("com.docker.swarm.service.name":"web")",
                           R"("com.docker.swarm.task.name":"web.2.0123456789abcdefghijklmno")"})
    cr_expect(has(made.body, part), "%s\n%s", part, made.body.c_str());
  docker::CreateRequest read(made.body);
  cr_expect(read.isObject() && read.fault().empty() &&
            read.volumes() == std::vector<std::string>{"d"});
}

Test(task_request, fills_templates_in) {
  TaskRequest made =
      asked(R"(,"Hostname":"w{{.Task.Slot}}","Env":["N={{.Node.Hostname}}",)"
            R"("T={{index .Service.Labels \"tier\"}}"],)"
            R"("Mounts":[{"Type":"volume","Source":"d{{ .Task.Slot }}","Target":"/d"}])");
  for (const char* part :
       {R"("Hostname":"w2")", R"("N=host-1")", R"("T=front")", R"("Source":"d2")"})
    cr_expect(has(made.body, part), "%s\n%s", part, made.body.c_str());
  cr_expect_neq(asked(R"(,"Hostname":"{{.Task.Colour}}")").fault, "");
}

Test(task_request, mounts_secrets_and_configs_as_files) {
  TaskRequest made = asked(
      R"(,"Secrets":[{"SecretID":"s1","File":{"Name":"pw","UID":"5","GID":"6","Mode":292}}],)"
      R"("Configs":[{"ConfigID":"c1","File":{"Name":"/etc/a.conf"}},{"ConfigID":"c2","Runtime":{}}])");
  cr_expect(has(made.body, R"("Source":"/run/drover/tasks/0123456789abcdefghijklmno/0",)"
                           R"("Target":"/run/secrets/pw","ReadOnly":true)"),
            "%s", made.body.c_str());
  cr_expect(has(made.body, R"("Target":"/etc/a.conf")") && !has(made.body, "/2\""));
}

Test(templates, are_a_part_of_gos) {
  TemplateValues values;
  values.fields = {{".Task.Slot", "1"}};
  values.serviceLabels = {{"a", "b"}};
  values.functions["env"] = [](std::string_view name) { return "<" + std::string(name) + ">"; };
  cr_expect_eq(expand("x{{ .Task.Slot }}y{{index .Service.Labels \"a\"}}{{env `P`}}", values).text,
               "x1yb<P>");
  cr_expect_eq(expand("{{index .Service.Labels \"none\"}}", values).text, "");
  cr_expect_eq(expand("{{\"{{\"}}a}}", values).text, "{{a}}");
  for (const char* wrong : {"{{", "{{.Task}}", "{{if .Task.Slot}}", "{{env}}",
                            "{{env \"a\" \"b\"}}", "{{secret \"a\"}}", "{{\"a\\n\"}}"})
    cr_expect_neq(expand(wrong, values).fault, "", "%s", wrong);
}

Test(task_request, logs_as_the_cluster_says_unless_the_service_does) {
  const std::string ofCluster = R"({"Name":"local","Options":{"max-size":"5m"}})";
  auto logOf = [&](const std::string& more) {
    Service service =
        serviceOf(R"({"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"a"})" + more + "}}");
    Task task = taskAt(1);
    task.revision = service.revision;
    auto name = [](const std::string& network) { return network; };
    TaskRequest made = requestOf(service, task, node, name, ofCluster);
    return docker::CreateRequest(made.body).logDriver();
  };
  cr_expect_eq(logOf(""), "local");
  cr_expect_eq(logOf(R"(,"LogDriver":{"Name":"none"})"), "none");
}
