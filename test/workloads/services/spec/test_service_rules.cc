// The allow-list for services.

#include "workloads/services/spec/service_rules.h"

#include <criterion/criterion.h>

#include <string>

#include "docker/merge_json.h"
#include "test/workloads/services/spec_text.h"

namespace {

// Each argument is a list of further members, with a comma in front.
services::Service judgedService(const std::string& container, const std::string& task = "",
                                const std::string& spec = "") {
  services::Service service;
  services::setSpec(service, services::normalizedSpec(
                                 R"({"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"a")" +
                                 container + "}" + task + "}" + spec + "}"));
  return service;
}

std::string sameNetworkName(const std::string& name) {
  return name;
}

allowlist::Verdict verdictOn(const services::Service& service,
                             std::vector<std::string> exceptions = {}) {
  allowlist::Rules rules;
  rules.exceptions = std::move(exceptions);
  rules.reservedPorts = {2376};
  return services::checkService(service, sameNetworkName, rules);
}

std::string nestedLabel(const std::string& key, const std::string& value) {
  return R"(,"Labels":{"io.drover.)" + key + "\":" + docker::jsonString(value) + "}";
}

std::string namesOfReferences(const allowlist::Verdict& verdict) {
  std::set<std::string> names;
  for (const allowlist::Reference& each : verdict.references) names.insert(each.name);
  std::string text;
  for (const std::string& each : names) text.append(each).append(" ");
  return text;
}

}  // namespace

Test(service_rules, an_ordinary_spec_is_allowed_and_names_what_it_uses) {
  const allowlist::Verdict verdict = verdictOn(judgedService(
      R"(,"Env":["A={{.Task.Slot}}"],"Privileges":{"CredentialSpec":null,"NoNewPrivileges":true},
         "Mounts":[{"Type":"volume","Source":"data","Target":"/d"}],
         "Secrets":[{"SecretID":"s1","File":{"Name":"key","Mode":292}}],
         "Labels":{"com.docker.stack.namespace":"shop"})",
      R"(,"Networks":[{"Target":"back"}],"Resources":{"Reservations":{"MemoryBytes":8000000}})",
      R"(,"Mode":{"Global":{}},"EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":80}]})"));
  cr_expect(verdict.isAllowed(), "%s", verdict.refusal.c_str());
  cr_expect_eq(namesOfReferences(verdict), "back data s1 ");
}

Test(service_rules, a_refusal_names_the_field) {
  const std::string cases[][4] = {
      {R"(,"Mounts":[{"Type":"bind","Source":"/","Target":"/h"}])", "", "", "Mounts[0]"},
      {R"(,"Mounts":[{"Type":"volume","Target":"/h","VolumeOptions":{"DriverConfig":
          {"Options":{"device":"/"}}}}])",
       "", "", "DriverConfig.Options"},
      {R"(,"CapabilityAdd":["CAP_SYS_ADMIN"])", "", "", "CapAdd"},
      {R"(,"Sysctls":{"kernel.core_pattern":"x"})", "", "", "Sysctls"},
      {R"(,"Privileges":{"SELinuxContext":{"Disable":true}})", "", "", "SecurityOpt"},
      {R"(,"Privileges":{"Seccomp":{"Mode":"custom"}})", "", "", "Privileges.Seccomp"},
      {R"(,"Privileges":{"CredentialSpec":{"File":"x"}})", "", "", "CredentialSpec"},
      {R"(,"Isolation":"process")", "", "", "Isolation"},
      {R"(,"Future":1)", "", "", "ContainerSpec.Future"},
      {R"(,"Configs":[{"ConfigID":"c","File":{"Name":"f","Mode":2541}}])", "", "", "0777"},
      {R"(,"Labels":{"com.docker.swarm.task.id":"x"})", "", "", "com.docker.swarm.task.id"},
      {nestedLabel("host-config", R"({"privileged":true})"), "", "", "io.drover.host-config"},
      {nestedLabel("task.sidekicks", R"({"s":{"Image":"a","HostConfig":{"PidMode":"host"}}})"), "",
       "", "PidMode"},
      {"", R"(,"Networks":[{"Target":"host"}])", "", "NetworkMode"},
      {"", R"(,"Networks":[{"Target":"n","DriverOpts":{"a":"b"}}])", "", "DriverOpts"},
      {"", R"(,"LogDriver":{"Name":"syslog"})", "", "LogConfig"},
      {"", R"(,"PluginSpec":{"Name":"p"})", "", "PluginSpec"},
      {"", "", R"(,"Networks":[{"Target":"host"}])", "NetworkMode"},
      {"", "", R"(,"Labels":{"io.drover.template":"n/c"})", "io.drover.template"},
      {"", "", R"(,"EndpointSpec":{"Ports":[{"TargetPort":1,"PublishedPort":22}]})", "port 22"},
      {"", "", R"(,"EndpointSpec":{"Ports":[{"TargetPort":1,"PublishedPort":2376}]})", "port 2376"},
  };
  for (const auto& [container, task, spec, field] : cases) {
    const std::string refusal = verdictOn(judgedService(container, task, spec)).refusal;
    cr_expect_neq(refusal.find(field), std::string::npos, "%s: %s", field.c_str(), refusal.c_str());
  }
}

Test(service_rules, an_allowed_path_cannot_come_from_a_template) {
  auto mounting = [](const std::string& source) {
    return judgedService(R"(,"Mounts":[{"Type":"bind","Target":"/h","Source":")" + source + "\"}]");
  };
  cr_expect(verdictOn(mounting("/srv/1"), {"bind=/srv/1"}).isAllowed());
  cr_expect_not(verdictOn(mounting("/srv/{{.Task.Slot}}"), {"bind=/srv/1"}).isAllowed());
}

Test(service_rules, the_label_cannot_add_mounts_to_those_of_the_spec) {
  const std::string label =
      nestedLabel("host-config", R"({"mounts":[{"Type":"volume","Source":"v","Target":"/v"}]})");
  cr_expect(verdictOn(judgedService(label)).isAllowed());
  cr_expect_not(
      verdictOn(judgedService(label + R"(,"Secrets":[{"SecretID":"s","File":{"Name":"f"}}])"))
          .isAllowed());
}

Test(service_rules, a_task_refers_to_the_volume_that_its_template_yields) {
  const services::Service service =
      judgedService(R"(,"Mounts":[{"Type":"volume","Source":"db{{.Task.Slot}}","Target":"/d"}])" +
                    nestedLabel("task.sidekicks",
                                R"({"s":{"Image":"a","HostConfig":{"VolumesFrom":["main"]}}})"));
  services::Task task;
  task.slot = 2;
  task.revision = service.revision;
  cr_expect_eq(namesOfReferences(services::checkTask(service, task, {}, sameNetworkName, {})),
               "db2 ");
}

Test(service_rules, the_mark_of_a_member_stays_with_its_revision) {
  services::Service service = judgedService("");
  const std::string first = service.spec, revision = service.revision;
  cr_expect_eq(services::encode(service).find("Restricted"), std::string::npos);
  service.templates.front().isRestricted = true;
  services::setSpec(service, judgedService(R"(,"User":"a")").spec);
  service = *services::decodeService("id", 1, services::encode(service));
  cr_expect(service.isRestricted(revision) && !service.isRestricted(service.revision));
  services::setSpec(service, first);
  service = *services::decodeService("id", 1, services::encode(service));
  cr_expect(service.isRestricted(service.revision));
}

Test(service_rules, a_stored_service_has_an_unfinished_step_only_if_it_says_so) {
  services::Service service = judgedService("");
  const std::string stored = R"({"Spec":)" + service.spec;
  cr_expect_not(services::decodeService("id", 1, stored + "}")->hasUnfinishedStep);
  service = *services::decodeService("id", 1, stored + R"(,"UnfinishedStep":true})");
  cr_expect(services::decodeService("id", 1, services::encode(service))->hasUnfinishedStep);
}
