// What is read of a ServiceSpec, what is refused, and how it is shown.

#include "workloads/services/spec/spec.h"

#include <criterion/criterion.h>

#include "base/json.h"
#include "test/workloads/services/service_stage.h"
#include "test/workloads/services/spec_text.h"
#include "workloads/services/spec/constraint.h"

using namespace services;
using namespace test;

namespace {

std::string spec(const std::string& task, const std::string& more = "") {
  return R"({"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"busybox"})" + task + "}" +
         more + "}";
}

}  // namespace

Test(service_spec, has_swarm_modes_defaults) {
  Spec read = readSpec(spec(""));
  cr_expect(read.mode == Mode::replicated && read.replicas == 1);
  cr_expect(read.restart == RestartPolicy() && read.update == UpdatePolicy());
  cr_expect(read.update.monitor == seconds(5) && read.restart.delay == seconds(5));
  cr_expect(readSpec("nothing") == readSpec("{}"));
}

Test(service_spec, is_read) {
  Spec read = readSpec(
      spec(R"(,"RestartPolicy":{"Condition":"on-failure","Delay":0,"MaxAttempts":3,"Window":9},)"
           R"("Placement":{"Constraints":["node.role==worker"],"MaxReplicas":2,)"
           R"("Preferences":[{"Spread":{"SpreadDescriptor":"node.labels.zone"}}]},)"
           R"("Resources":{"Reservations":{"NanoCPUs":500000000,"MemoryBytes":8388608}},)"
           R"("Networks":[{"Target":"back","Aliases":["w"]}])",
           R"(,"Mode":{"Replicated":{"Replicas":4}},"UpdateConfig":{"Parallelism":0,"Delay":5,)"
           R"("FailureAction":"rollback","MaxFailureRatio":0.25,"Order":"start-first"},)"
           R"("EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":8080},)"
           R"({"Protocol":"udp","TargetPort":53,"PublishMode":"host"}]})"));
  cr_expect(read.replicas == 4 && read.maxPerNode == 2 && read.restart.maxAttempts == 3);
  cr_expect(read.restart.delay.count() == 0 && read.restart.window.count() == 9);
  cr_expect(read.update.parallelism == 0 && read.update.startsFirst);
  cr_expect(read.update.onFailure == UpdatePolicy::OnFailure::rollBack);
  cr_expect(read.rollback == UpdatePolicy());
  cr_expect(read.spreadOver == std::vector<std::string>{"node.labels.zone"});
  cr_expect(read.reserve.nanoCpus == 500'000'000 && read.reserve.memory == 8'388'608);
  cr_expect(read.networks == (std::vector<ServiceNetwork>{{"back", {"w"}}}));
  cr_expect(read.ports ==
            (std::vector<ServicePort>{{"tcp", 80, 8080, false}, {"udp", 53, 0, true}}));
  Spec job = readSpec(spec("", R"(,"Mode":{"ReplicatedJob":{"MaxConcurrent":2}})"));
  cr_expect(job.mode == Mode::replicatedJob && job.replicas == 2 && job.concurrency == 2);
}

Test(service_spec, what_makes_no_sense_is_refused_in_dockerds_words) {
  const std::pair<std::string, const char*> cases[] = {
      {"[]", "invalid JSON"},
      {R"({"Name":"web"})", "mismatched Runtime and *Spec fields"},
      {spec("", R"(,"Mode":{"Global":{},"Replicated":{}})"), "only one service mode"},
      {R"({"Name":"a.b","TaskTemplate":{"ContainerSpec":{"Image":"i"}}})", "DNS name component"},
      {R"({"Name":")" + std::string(64, 'a') +
           R"(","TaskTemplate":{"ContainerSpec":{"Image":"i"}}})",
       "63 characters"},
      {R"({"Name":"a","TaskTemplate":{"ContainerSpec":{}}})", "image reference must be provided"},
      {R"({"Name":"a","TaskTemplate":{"ContainerSpec":{"Image":"A B"}}})", "not a valid"},
      {spec(R"(,"Resources":{"Limits":{"MemoryBytes":1024}})"), "at least 4MiB"},
      {spec(R"(,"Resources":{"SwapBytes":0})"), "no memory-limit was set"},
      {spec(R"(,"Resources":{"Limits":{"NanoCPUs":1}})"), "at least 0.001"},
      {spec(R"(,"Placement":{"Constraints":["node.colour==red"]})"), "node.colour"},
      {spec(R"(,"Placement":{"Constraints":["red"]})"), "expected one operator"},
      {spec("", R"(,"Mode":{"GlobalJob":{}},"UpdateConfig":{})"), "may not be set"},
      {spec("", R"(,"UpdateConfig":{"FailureAction":"explode"})"), "unrecognized update failure"},
      {spec("", R"(,"RollbackConfig":{"FailureAction":"rollback"})"),
       "unrecognized update failure"},
      {spec("", R"(,"UpdateConfig":{"Order":"last"})"), "unrecognized update order"},
      {spec("", R"(,"UpdateConfig":{"MaxFailureRatio":2})"), "maxfailureratio"},
      {spec("", R"(,"EndpointSpec":{"Mode":"dnsrr","Ports":[{"TargetPort":80}]})"), "dnsrr"},
      {spec("", R"(,"EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":1},)"
                R"({"TargetPort":81,"PublishedPort":1}]})"),
       "duplicate published ports"},
      {spec("", R"(,"EndpointSpec":{"Ports":[{"PublishedPort":1}]})"), "TargetPort"},
      {spec("", R"(,"EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":70000}]})"), "65535"},
  };
  for (const auto& [json, words] : cases)
    cr_expect(has(specFault(json), words), "%s\n%s", json.c_str(), specFault(json).c_str());
  cr_expect_eq(specFault(spec("")), "");
}

Test(service_spec, only_what_tasks_are_made_of_makes_another_revision) {
  std::string one = revisionOf(spec(""));
  cr_expect_eq(one.size(), 16);
  // Nothing that says nothing, and no other order of members.
  cr_expect_eq(revisionOf(R"({"TaskTemplate":{"Networks":null,"ForceUpdate":0,)"
                          R"("ContainerSpec":{"Env":[],"Image":"busybox"}},"Name":"web"})"),
               one);
  cr_expect_eq(revisionOf(spec(R"(,"Placement":{"MaxReplicas":1})",
                               R"(,"Mode":{"Replicated":{"Replicas":9}},"Labels":{"a":"b"},)"
                               R"("EndpointSpec":{"Ports":[{"TargetPort":80}]})")),
               one);
  cr_expect_eq(revisionOf(specWithDefaults(spec(""))), one);
  cr_expect_neq(revisionOf(spec(R"(,"ForceUpdate":1)")), one);
  cr_expect_neq(
      revisionOf(spec("", R"(,"EndpointSpec":{"Ports":[{"TargetPort":80,"PublishMode":"host"}]})")),
      one);
}

Test(service_spec, is_kept_as_it_was_written_and_completed) {
  std::string kept = normalizedSpec(spec(R"(,"Unknown":{"a":[1,2.5]})", R"(,"UpdateConfig":{})"));
  cr_expect(has(kept, R"("Unknown":{"a":[1,2.5]})") && has(kept, R"("Runtime":"container")"));
  cr_expect(has(kept, R"("Order":"stop-first")"), "%s", kept.c_str());
  cr_expect_not(has(kept, "RollbackConfig"));
  cr_expect_eq(normalizedSpec(kept), kept);
  cr_expect_eq(revisionOf(kept), revisionOf(normalizedSpec(kept)));
  std::string full = specWithDefaults(kept);
  for (const char* part : {R"("StopGracePeriod":10000000000)", R"("Condition":"any")",
                           R"("RollbackConfig")", R"("Mode":"vip")"})
    cr_expect(has(full, part), "%s", part);
}

// The expected values are those that swarm mode of Engine 28 returns for the same requests.
Test(service_spec, mode_has_swarm_modes_defaults) {
  const std::pair<const char*, const char*> cases[] = {
      {"null", R"({"Replicated":{"Replicas":1}})"},
      {"{}", R"({"Replicated":{"Replicas":1}})"},
      {R"({"Replicated":{}})", R"({"Replicated":{"Replicas":1}})"},
      {R"({"Replicated":{"Replicas":0}})", R"({"Replicated":{"Replicas":0}})"},
      {R"({"ReplicatedJob":{}})", R"({"ReplicatedJob":{"MaxConcurrent":1,"TotalCompletions":1}})"},
      {R"({"ReplicatedJob":{"MaxConcurrent":3}})",
       R"({"ReplicatedJob":{"MaxConcurrent":3,"TotalCompletions":3}})"},
      {R"({"Global":{}})", R"({"Global":{}})"},
      {R"({"GlobalJob":{}})", R"({"GlobalJob":{}})"}};
  for (const auto& [given, expected] : cases) {
    const std::string request = spec("", std::string(R"(,"Mode":)") + given);
    const std::string mode = std::string(R"("Mode":)") + expected;
    cr_expect(has(normalizedSpec(request), mode.c_str()), "%s", given);

    std::optional<Service> stored =
        decodeService("id", 1, R"({"Spec":)" + request + R"(,"Previous":)" + request + "}");
    cr_assert(stored.has_value());
    cr_expect(has(stored->spec, mode.c_str()) && has(stored->previous, mode.c_str()), "stored: %s",
              given);
  }
}

Test(service_constraint, becomes_a_rule) {
  auto rule = [](const char* text) { return labels::describe(readConstraint(text).rule); };
  cr_expect_eq(readConstraint("node.labels.zone == east").rule.field, "node.label.zone");
  cr_expect(readConstraint("NODE.ROLE!=manager").rule.op == labels::Rule::Op::is);
  cr_expect_eq(readConstraint("node.platform.arch==x86_64").rule.values[0].text(), "amd64");
  cr_expect(readConstraint("node.labels.a==").rule.op == labels::Rule::Op::absent);
  cr_expect(readConstraint("engine.labels.a!=").rule.op == labels::Rule::Op::exists);
  cr_expect(readConstraint("node.id==x").rule.values[0].matches("X"), "in any case of letters");
  cr_expect(!rule("node.hostname!=db").empty());
  for (const char* wrong : {"", "==a", "node.labels.==a", "zone==a", "node.id=a"})
    cr_expect_neq(readConstraint(wrong).fault, "", "%s", wrong);
}

Test(service_spec, stored_labels_are_read_under_their_earlier_keys_and_the_current_one_wins) {
  auto labeled = [](const std::string& labels) {
    return spec("", R"(,"Labels":{)" + labels + "}");
  };
  const std::string current = R"("io.drover.update.keep":"5s","io.drover.route-to":"a")",
                    earlier = R"("io.drover.upgrade.keep":"7s","io.drover.answered-by":"b")";
  for (const std::string& labels : {current, earlier + "," + current}) {
    const Spec read = readSpec(labeled(labels));
    cr_expect(read.keepsOld == seconds(5) && read.answeredBy == "a", "%s", labels.c_str());
  }
  const Spec read = readSpec(labeled(earlier));
  cr_expect(read.keepsOld == seconds(7) && read.answeredBy == "b");
  cr_expect_eq(specFault(labeled(R"("io.drover.update.keep":"long")")),
               "rpc error: code = InvalidArgument desc = "
               "label io.drover.update.keep must be a duration, such as 5m or 24h");
}
