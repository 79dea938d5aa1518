// What is remembered of containers whose host was lost, and which of them can be made again.

#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/orchestrator/model/healed.h"

#include <criterion/criterion.h>

#include <string>

using namespace orchestrator;

namespace {

const cluster::NodeId a = *cluster::NodeId::parse("aaaaaaaaaaaaaaaaaaaaaaaaa");
const cluster::NodeId b = *cluster::NodeId::parse("bbbbbbbbbbbbbbbbbbbbbbbbb");

std::string tied(const std::string& hostConfig, bool localVolumes = false) {
  return tiedToHost(docker::CreateRequest(R"({"Image":"x","HostConfig":{)" + hostConfig + "}}"),
                    localVolumes);
}

}  // namespace

Test(healed, is_read_as_it_was_written) {
  Healed healed{"web", a, "0123", b, true, "4567"};
  cr_expect(decodeHealed(encode(healed)) == healed);
  healed.ran = false;
  cr_expect(decodeHealed(encode(healed)) == healed);
}

Test(healed, what_makes_no_sense_is_none) {
  std::string whole = encode({"web", a, "0123", b, true});
  for (size_t length = 0; length < whole.size(); length++)
    cr_expect_not(decodeHealed(whole.substr(0, length)).has_value());
  cr_expect_not(decodeHealed(encode({"", a, "0123", b, true})).has_value());
  cr_expect_not(decodeHealed(encode({"web", a, "", b, true})).has_value());
  cr_expect_not(decodeHealed(R"({"name":"web","from":1,"successor":"0123","to":[]})").has_value());
}

Test(healed, labels_of_both_dialects_ask_for_it) {
  cr_expect(asksToBeHealed({{"io.drover.reschedule", "on-node-failure"}}));
  cr_expect(asksToBeHealed({{"com.docker.swarm.reschedule-policies", R"(["on-node-failure"])"}}));
  cr_expect_not(asksToBeHealed({{"io.drover.reschedule", "off"}}));
  cr_expect_not(asksToBeHealed({{"io.drover.reschedule", "sometimes"}}));
  cr_expect_not(asksToBeHealed({{"io.drover.rebalance", "true"}}));
  cr_expect_not(asksToBeHealed({}));
}

Test(healed, what_is_on_its_host_alone_ties_a_container_to_it) {
  cr_expect_eq(tied(""), "");
  cr_expect_eq(tied("", true), "it has a local volume on that node");
  cr_expect_eq(tied(R"("Binds":["/etc:/e"])"), "it has a bind mount on that node");
  cr_expect_eq(tied(R"("AutoRemove":true)"), "it is removed when it exits (--rm)");
}

Test(healed, who_is_made_again_when_unhealthy_asks_for_it_too) {
  cr_expect(asksToBeHealed({{"io.drover.health.action", "recreate"}}));
  cr_expect(asksToBeHealed({{"io.rancher.health_check.port", "80"}}));
  cr_expect_not(asksToBeHealed({{"io.drover.health.action", "restart"}}));
  cr_expect_not(
      asksToBeHealed({{"io.drover.health.action", "recreate"}, {"io.drover.reschedule", "off"}}));
}

Test(healed, where_labels_do_not_say_a_setting_does) {
  cr_expect(asksToBeHealed({}, true));
  cr_expect(asksToBeHealed({{"io.drover.health.tcp", "80"}}, true));
  cr_expect_not(asksToBeHealed({{"io.drover.reschedule", "off"}}, true));
}
