// The labels of network policy.

#include <criterion/criterion.h>

#include "labels/decode.h"
#include "labels/network_policy.h"

namespace {

std::string policyProblemOf(const char* key, const std::string& value) {
  const auto problem = labels::decode(labels::Labels{{key, value}}).problem;
  return problem ? problem->message() : "";
}

}  // namespace

Test(labels_network_policy, entries_are_accepted_as_people_type_them) {
  const labels::PolicyEntries entries = labels::parsePolicyTo(
      " Service=api\t80, 443 ,\r\n label.Tier=web 53/UDP 1-9,10.1.2.3 icmp\ninternet,");
  cr_assert_eq(entries.size(), 4);
  cr_expect(entries[0].name == "api" && entries[0].ports.size() == 2);
  cr_expect(entries[1].key == "Tier" && entries[1].ports[0].text() == "53/udp");
  cr_expect(entries[2].name == "10.1.2.3/32" && entries[3].ports.empty());
  cr_expect(labels::parsePolicyFrom("None").empty());
  cr_expect_eq(labels::parsePublishAllow("10.0.0.0/8 2001:db8::1,\n192.0.2.1").size(), 3);
}

Test(labels_network_policy, a_bad_value_names_its_cause) {
  std::string many = "all";
  for (int port = 1; port <= 201; port++) many.append(" ").append(std::to_string(port));
  const std::vector<std::tuple<const char*, std::string, const char*>> cases{
      {labels::policyFromLabel, " ", "is empty"},
      {labels::policyFromLabel, "5432", "needs a peer"},
      {labels::policyFromLabel, "service=api, 5432", "needs a peer"},
      {labels::policyFromLabel, "service=api:5432", "space before a port"},
      {labels::policyFromLabel, "service=api service=web", "comma between peers"},
      {labels::policyFromLabel, "servise=api", "did you mean service"},
      {labels::policyFromLabel, "service=", "name is missing"},
      {labels::policyFromLabel, "none, project", "stand alone"},
      {labels::policyFromLabel, "10.0.0.0/8", "publish.allow"},
      {labels::policyFromLabel, many, "more than 200"},
      {labels::policyToLabel, "all 65536", "no port"},
      {labels::policyToLabel, "all 9-1", "no port"},
      {labels::policyToLabel, "10.0.0.0/33", "from 0 to 32"},
      {labels::policyToLabel, "api.example.com 443", "host names"},
      {labels::publishAllowLabel, "10.0.0.0/8 5432", "no address"},
      {labels::policyModeLabel, "audti", "audit"}};
  for (const auto& [key, value, cause] : cases)
    cr_expect(policyProblemOf(key, value).contains(cause), "%s", value.c_str());
}

Test(labels_network_policy, a_network_with_a_bad_label_allows_nothing) {
  for (const labels::Labels& given : {labels::Labels{{"io.drover.policy", "projects"}},
                                      {{"io.drover.policy.except", "project=edge"}},
                                      {{"io.drover.policy.from", "all"}}}) {
    const labels::NetworkDefault found = labels::networkDefaultOf(given);
    cr_expect(found.problem && found.from && found.from->empty());
  }
}
