// What containers are called, as inspections tell and records keep it.

#include "cluster/catalog/container_names.h"

#include <criterion/criterion.h>

#include <string>

#include "cluster/catalog/container_record.h"
#include "cluster/catalog/record_text.h"
#include "docker/kept_names.h"
#include "test/container_records.h"

using namespace catalog;
using test::containerId;

namespace {

const std::string calledId = containerId("abc");

std::string inspected(const std::string& networks, const std::string& hostname) {
  return "{\"Id\":\"" + calledId + "\",\"Config\":{\"Hostname\":\"" + hostname +
         "\"},\"NetworkSettings\":{\"Networks\":" + networks + "}}";
}

}  // namespace

Test(container_names, an_inspection_tells_what_it_is_called) {
  std::string endpoint = R"({"Aliases":["db","Store"],"IPAMConfig":{"IPv4Address":"10.1.0.5"}})";
  endpoint = docker::withKeptNameServers(docker::withKeptAliases(endpoint),
                                         {std::vector<std::string>{"10.0.0.1"}, std::nullopt});
  endpoint = docker::withKeptLinks(endpoint, {"cache:store", "cache:store"});
  std::string own = calledId.substr(0, 12);
  std::string plain = R"({"Aliases":[")" + own + R"("],"IPAMConfig":{"IPv4Address":"10.2.0.5"}})";
  ContainerNames names =
      namesOf(calledId, inspected("{\"app\":" + endpoint + ",\"back\":" + plain + "}", "host1"));
  cr_expect_eq(names.hostname, "host1");
  cr_expect_eq(names.aliases.size(), 1);
  cr_expect(names.aliases["app"] == (std::vector<std::string>{"db", "Store"}));
  cr_expect(names.nameServers == std::vector<std::string>{"10.0.0.1"});
  cr_expect(names.links == (std::vector<docker::Link>{{"cache", "store"}}));
  cr_expect(decodeContainerNames(encode(names)) == names);
  cr_expect_eq(namesOf(calledId, inspected("{\"app\":" + plain + "}", own)).hostname, "");
}

Test(container_names, without_an_address_of_the_clusters_there_is_nothing_to_say) {
  for (const char* networks :
       {"{}", "null", R"({"app":{"Aliases":["db"]}})", R"({"app":{"IPAMConfig":{}}})", "[1"}) {
    ContainerNames names = namesOf(calledId, inspected(networks, "host1"));
    cr_expect(names == ContainerNames(), "%s", networks);
    cr_expect_eq(encode(names), "");
  }
  cr_expect(namesOf(calledId, "") == ContainerNames());
  cr_expect(decodeContainerNames("[]") == ContainerNames());
}

Test(container_names, what_is_too_much_is_left_out) {
  std::string many;
  for (int each = 0; each < 100; each++)
    many += (each ? ",\"a" : "\"a") + std::to_string(each) + "\"";
  ContainerNames names = decodeContainerNames("{\"Hostname\":\"" + std::string(300, 'a') +
                                              "\",\"Aliases\":{\"app\":[\"" +
                                              std::string(300, 'a') + "\"," + many + "]}}");
  cr_expect_eq(names.hostname, "");
  cr_expect_eq(names.aliases["app"].size(), 64);
}

Test(container_names, records_carry_them_beside_what_a_container_reserves) {
  std::string entry =
      "{\"Id\":\"" + calledId +
      R"(","Names":["/db1"],"State":"running","NetworkSettings":{"Networks":{)"
      R"("app":{"IPAMConfig":{"IPv4Address":"10.1.0.5"}},"local":{"IPAddress":"172.18.0.2"}}}})";
  std::string own = joined(R"({"Memory":5})", R"({"Hostname":"h","Aliases":{"app":["db"]}})");
  std::string record = containerRecord(entry, own, "unhealthy");
  ContainerFacts facts = containerFacts(calledId, record).value_or(ContainerFacts());
  cr_expect_eq(facts.reserves.memory, 5);
  cr_expect_eq(facts.hostname, "h");
  cr_expect_eq(facts.health, "unhealthy");
  cr_assert_eq(facts.endpoints.size(), 1);
  cr_expect(facts.endpoints.front().aliases == std::vector<std::string>{"db"});
  cr_expect(facts.drawnAddresses == std::vector<std::string>{"172.18.0.2"});
  cr_expect_eq(listedContainer(record), entry);
  cr_expect_eq(containerFacts(calledId, containerRecord(entry, "", "healthy"))->health, "healthy");
}
