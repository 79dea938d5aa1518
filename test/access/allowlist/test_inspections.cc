// test/integration/test_cluster_members.py judges the inspections of real engines.

#include "access/allowlist/inspections.h"
#include "test/access/allowlist/checks.h"

using test::devRules;
using test::expectAllowed;
using test::expectRefused;

namespace {

const std::string engineAdditions =
    R"("Runtime":"runc","CgroupnsMode":"host","LogConfig":{"Type":"json-file","Config":{"x":"y"}},)"
    R"("Ulimits":[{"Name":"rtprio"}],"MaskedPaths":["/proc/acpi","/proc/kcore","/proc/keys",)"
    R"("/proc/timer_list","/sys/firmware"],"ReadonlyPaths":["/proc/bus","/proc/fs","/proc/irq",)"
    R"("/proc/sys","/proc/sysrq-trigger"])";

std::string inspected(const std::string& host, const std::string& labels = "",
                      const std::string& more = R"("Name":"/web")") {
  return R"({"Config":{"Labels":{)" + labels + R"(}},"HostConfig":{)" + engineAdditions +
         (host.empty() ? "" : ",") + host + "}," + more + "}";
}

}  // namespace

Test(inspections, what_droverd_and_the_engine_add_does_not_protect_a_container) {
  const std::string task = inspected(
      R"("Mounts":[{"Type":"bind","Source":"/run/drover/tasks/t1/0","ReadOnly":true}],)"
      R"("PortBindings":{"80/tcp":[{"HostIp":"203.0.113.5","HostPort":"80"}]},)"
      R"("IpcMode":"container:a","SecurityOpt":["label=type:container_t"])",
      R"("com.docker.swarm.task.id":"t1","io.drover.service.revision":"r","drover.protection":"x")",
      R"("Mounts":[{"Type":"bind","Source":"/run/drover/tasks/t1/0","RW":false},)"
      R"({"Type":"volume","Name":"data"}],"NetworkSettings":{"Networks":{"back":{}}})");
  const allowlist::Verdict verdict = allowlist::judgeContainer(task, devRules());
  expectAllowed(verdict, task);
  cr_expect(test::referencesOf(verdict) == "container a, volume data, network back");
}

Test(inspections, a_container_that_a_member_could_not_create_is_protected) {
  const std::pair<std::string, std::string> cases[] = {
      {inspected(R"("Privileged":true)"), "HostConfig.Privileged"},
      {inspected(R"("MaskedPaths":[])"), "HostConfig.MaskedPaths"},
      {inspected(R"("ReadonlyPaths":["/proc/bus"])"), "HostConfig.ReadonlyPaths"},
      {inspected(R"("Runtime":"nvidia")"), "HostConfig.Runtime"},
      {inspected(R"("SecurityOpt":["label=type:spc_t"])"), "HostConfig.SecurityOpt[0]"},
      {inspected(R"("FutureField":1)"), "HostConfig.FutureField"},
      {inspected(R"("Binds":["/run/drover/tasks/t1/0:/s"])"), "HostConfig.Binds[0]"},
      {inspected(R"("Binds":["/run/drover/tasks/../..:/s:ro"])"), "HostConfig.Binds[0]"},
      {inspected("", R"("io.drover.protected":"true")"), "Labels.io.drover.protected"},
      {inspected("", "", R"("Mounts":[{"Type":"bind","Source":"/","RW":true}])"), "Mounts[0]"},
      {inspected("", "", R"("NetworkSettings":{"Networks":{"host":{}}})"), "Networks"},
      {inspected("", "", R"("Name":"/drover.storage.a")"), "Name"},
      {"{}", "request body"},
  };
  for (const auto& [inspection, field] : cases)
    expectRefused(allowlist::judgeContainer(inspection, devRules()), field, inspection);
  expectAllowed(allowlist::judgeContainer(inspected(R"("Runtime":"nvidia")"), devRules(),
                                          {.runtime = "nvidia"}),
                "the engine's default");
}

Test(inspections, a_request_cannot_pass_for_a_task) {
  const std::string body = test::withHost(R"("Binds":["/run/drover/tasks/t1/0:/s:ro"])");
  expectRefused(allowlist::checkContainer(body, devRules()), "HostConfig.Binds[0]", body);
  expectAllowed(allowlist::judgeCreateRequest(body, devRules()), body);
}

Test(inspections, networks_and_volumes_are_judged_by_driver_options_and_labels) {
  for (
      const char* each :
      {R"({"Name":"bridge","Driver":"bridge","Options":{"com.docker.network.bridge.name":"docker0"}})",
       R"({"Name":"a","Driver":"bridge","ConfigFrom":{"Network":""},"Labels":null,)"
       R"("IPAM":{"Driver":"default","Config":[{"Subnet":"172.18.0.0/16"}]}})"})
    expectAllowed(allowlist::judgeNetwork(each, devRules()), each);
  const std::pair<std::string, std::string> networks[] = {
      {R"({"Name":"host","Driver":"host"})", "Driver"},
      {R"({"Name":"a","Driver":"overlay","Ingress":true})", "Ingress"},
      {R"({"Name":"a","Driver":"bridge","Options":{"parent":"eth0"}})", "Options.parent"},
      {R"({"Name":"a","Labels":{"io.drover.protected":"1"}})", "Labels.io.drover.protected"},
  };
  for (const auto& [inspection, field] : networks)
    expectRefused(allowlist::judgeNetwork(inspection, devRules()), field, inspection);
  expectAllowed(allowlist::judgeVolume(R"({"Driver":"local","Options":null})", devRules()),
                "plain");
  expectRefused(allowlist::judgeVolume(R"({"Driver":"local","Options":{"device":""}})", devRules()),
                "DriverOpts", "the record of a volume with a device");
}

Test(inspections, groups_come_from_the_labels_of_each_dialect) {
  const std::vector<std::string> groups = {"a", "b", "c"};
  cr_expect(allowlist::groupsOf({{"com.docker.compose.project", "a"},
                                 {"com.docker.stack.namespace", "b"},
                                 {"io.rancher.stack.name", "a"},
                                 {"io.rancher.stack_service.name", "c/web"}}) == groups);
}
