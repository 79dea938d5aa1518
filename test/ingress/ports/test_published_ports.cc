// Who answers at a port that containers of several hosts publish.

#include "ingress/ports/published_ports.h"

#include <criterion/criterion.h>

#include "test/container_records.h"
#include "test/node_id.h"

using namespace ingress;
using namespace test;

namespace {

const Port web{32, "tcp", 8080};

// A container that publishes port 8080, as its record tells of it.
Publication published(const std::string& id, const std::string& labels,
                      const std::string& state = "running", const std::string& health = "",
                      const std::string& ip = "0.0.0.0", const std::string& mode = "bridge",
                      const std::string& replaces = "") {
  std::string name = "x" + (replaces.empty() ? id : ".moving." + replaces);
  std::string record = "{\"Id\":\"" + id + "\",\"Names\":[\"/" + name + "\"],\"State\":\"" + state +
                       "\",\"Created\":5,\"HostConfig\":{\"NetworkMode\":\"" + mode +
                       "\"},\"Labels\":{" + labels + "},\"Ports\":[{\"IP\":\"" + ip +
                       "\",\"PrivatePort\":80,\"PublicPort\":8080,\"Type\":\"tcp\"}]}";
  auto facts = catalog::containerFacts(id, catalog::containerRecord(record, {}, health));
  cr_assert(facts);
  return publicationOf(id, *facts);
}

const std::string ofWeb =
    R"("com.docker.compose.project":"shop","com.docker.compose.service":"web")";

struct House {
  void run(char host, const std::string& id, Publication publication) {
    all[id] = {node(host), std::move(publication)};
  }
  // Those who answer for node a, as letters, with a first if it answers itself.
  std::string answering() const {
    SharedPorts shared = sharedPorts(all, node('a'), up);
    auto found = shared.find(web);
    if (found == shared.end()) return "";
    std::string letters = found->second.here ? "a" : "";
    for (const cluster::NodeId& each : found->second.others) letters += each.text()[0];
    return letters;
  }

  Publications all;
  std::set<cluster::NodeId> up{node('a'), node('b'), node('c')};
};

}  // namespace

Test(published_ports, are_those_on_all_addresses_of_the_host) {
  cr_expect(published("1", "").ports == std::set<Port>{web});
  cr_expect(published("1", "", "running", "", "::").ports == (std::set<Port>{{128, "tcp", 8080}}));
  cr_expect(published("1", "", "running", "", "127.0.0.1").ports.empty());
  cr_expect(published("1", "", "exited").ports.empty());
  cr_expect(published("1", "", "running", "", "0.0.0.0", "host").ports.empty());
}

Test(published_ports, a_port_answers_where_nobody_has_it) {
  House house;
  house.run('b', "1", published("1", ""));
  cr_expect_eq(house.answering(), "b");
}

Test(published_ports, a_host_that_is_down_is_asked_where_no_other_has_the_port) {
  House house;
  house.run('b', "1", published("1", ofWeb));
  house.up.erase(node('b'));
  cr_expect_eq(house.answering(), "b");
  house.run('c', "2", published("2", ofWeb, "running", "unhealthy"));
  cr_expect_eq(house.answering(), "c");
  // Connections there may go on; one who sends datagrams would never hear of anybody else.
  Port dns{32, "udp", 53};
  for (auto& [id, published] : house.all) published.second.ports.insert(dns);
  PortHolders holders = portHolders(house.all, house.up);
  cr_expect(holders.at(web) == (std::set{node('b'), node('c')}));
  cr_expect(holders.at(dns) == (std::set{node('c')}));
}

Test(published_ports, containers_of_a_service_share_theirs) {
  House house;
  house.run('b', "1", published("1", ofWeb));
  house.run('c', "2", published("2", ofWeb));
  cr_expect_eq(house.answering(), "bc");
  house.run('a', "3", published("3", ofWeb));
  cr_expect_eq(house.answering(), "abc");
  // Those that are not well answer only where none is.
  house.run('b', "1", published("1", ofWeb, "running", "unhealthy"));
  house.run('c', "2", published("2", ofWeb, "paused"));
  cr_expect_eq(house.answering(), "");
  house.run('a', "3", published("3", ofWeb, "running", "starting"));
  cr_expect_eq(house.answering(), "ab");
  cr_expect_eq(portHolders(house.all, house.up).at(web).size(), 3);
}

Test(published_ports, who_takes_a_place_answers_from_when_the_other_one_stops) {
  const std::string old = "0123456789ab", next = "2";
  House house;
  house.run('b', old, published(old, ""));
  Publication successor = published(next, "", "running", "", "0.0.0.0", "bridge", old);
  cr_expect_eq(successor.service, old);
  house.run('c', next, successor);
  cr_expect_eq(house.answering(), "b");
  house.run('b', old, published(old, "", "running", "stopping"));
  cr_expect_eq(house.answering(), "c");
}

Test(published_ports, a_port_is_whose_it_was_first) {
  House house;
  Publication first = published("1", ""), second = published("2", "");
  first.created = 3;
  house.run('b', "1", first);
  house.run('c', "2", second);
  cr_expect_eq(house.answering(), "b");
  // Where the engine has it for somebody else it is left to that one.
  house.run('a', "3", published("3", ""));
  cr_expect_eq(house.answering(), "");
}

Test(published_ports, labels_keep_them_on_their_hosts) {
  for (const char* label :
       {R"("io.drover.publish":"host")", R"("io.drover.publish.source":"keep")"}) {
    House house;
    house.run('b', "1", published("1", label));
    cr_expect_eq(house.answering(), "", "%s", label);
  }
  House house;
  const std::string local = ofWeb + R"(,"io.drover.publish.prefer":"local")";
  house.run('b', "1", published("1", local));
  cr_expect_eq(house.answering(), "b");
  house.run('a', "2", published("2", local));
  cr_expect_eq(house.answering(), "");
  house.run('a', "2", published("2", local, "running", "unhealthy"));
  cr_expect_eq(house.answering(), "b");
}

Test(published_ports, a_label_has_clients_meet_the_same_one_again) {
  for (const char* how : {"source", "random"}) {
    House house;
    house.run('b', "1",
              published("1", R"("io.drover.publish.balance":")" + std::string(how) + '"'));
    const SharedPorts shared = sharedPorts(house.all, node('a'), house.up);
    cr_expect_eq(shared.at(web).isChosenBySource, how == std::string("source"));
  }
}

Test(published_ports, copies_of_a_global_container_are_one_service_and_answer_for_their_host) {
  House house;
  const std::string original(64, 'e');
  house.run('b', original, published(original, R"("io.drover.global":"true")"));
  cr_expect_eq(house.answering(), "b");
  std::string from = "cluster/" + std::string(node('b').text()) + "/.x";
  house.run('a', "2.x",
            published("2.x", R"("io.drover.global":"true","io.drover.global.of":")" + original +
                                 R"(","io.drover.global.from":")" + from + "\""));
  cr_expect_eq(house.all.at("2.x").second.service, original);
  cr_expect_eq(house.answering(), "");
}
