// What containers are told when they ask for names.

#include "dns/name_service.h"

#include <criterion/criterion.h>

#include <string>

#include "base/log.h"
#include "test/dns/name_house.h"
#include "test/dns/other_server.h"
#include "test/dns/questions.h"
#include "test/stage.h"

using namespace test;
using dns::NameService;

namespace {

struct Service : NameHouse {
  explicit Service(std::vector<std::string> servers = {"127.0.0.1:1"})
      : service({runtime,
                 index,
                 networks,
                 {std::move(servers)},
                 true,
                 0,
                 [](const overlay::RuleTable&) {}}) {
    service.follow(feed);
    run('a', "api", "{" + on("app", "10.1.0.2") + "}");
    run('b', "web", "{" + on("app", "10.1.0.17") + "}");
  }
  ~Service() { feed.close(); }

  // "10.1.0.17", or the code of an answer without addresses; "-" for none at all.
  std::string ask(const std::string& name, unsigned type = 1, const char* from = "10.1.0.2") {
    std::string later, answer = service.answer(question(name, type), address(from), false,
                                               [&](std::string told) { later = std::move(told); });
    if (answer.empty() && service.counts().refused == refused)
      stage.until([&] { return !later.empty(); });
    refused = service.counts().refused;
    if (answer.empty()) answer = later;
    if (answer.empty()) return "-";
    if (numberAt(answer, 6) == 0) return std::to_string(numberAt(answer, 2) & 15);
    if (type == dns::typeSrv)
      return std::to_string(numberAt(answer, answer.find(labelsOf("web.app")) - 2)) + " web.app";
    const char* known[] = {"10.1.0.2", "10.1.0.17", "10.1.0.251"};
    for (const char* each : known) {
      if (answer.find(bytesOf(each)) != answer.npos) return each;
    }
    return answer.find(labelsOf("web.app")) != answer.npos ? "web.app" : "?";
  }

  uint64_t refused = 0;
  NameService service;
};

}  // namespace

Test(name_service, names_of_the_cluster_are_answered_here) {
  Service names;
  const struct {
    const char* name;
    unsigned type;
    const char* told;
  } cases[] = {
      {"web", dns::typeA, "10.1.0.17"},
      {"WEB.drover.internal", dns::typeA, "10.1.0.17"},
      {"web", dns::typeAny, "10.1.0.17"},
      {"web", dns::typeAaaa, "0"},
      {"web", 16, "0"},  // TXT
      {"_http._tcp.web", dns::typeSrv, "80 web.app"},
      {"_8080._tcp.web.drover.internal", dns::typeSrv, "8080 web.app"},
      {"nobody.drover.internal", dns::typeA, "3"},
      {"nobody.rancher.internal", dns::typeA, "3"},
      {"17.0.1.10.in-addr.arpa", dns::typePtr, "web.app"},
      {"99.0.1.10.in-addr.arpa", dns::typePtr, "3"},
  };
  for (const auto& each : cases)
    cr_expect_eq(names.ask(each.name, each.type), each.told, "%s", each.name);
  cr_expect_eq(names.service.counts().own, std::size(cases));
}

Test(name_service, a_stopped_container_is_not_looked_for_elsewhere) {
  Service names;
  names.run('b', "web", "{" + NameHouse::on("app", "10.1.0.17") + "}", "{}", "exited");
  cr_expect_eq(names.ask("web"), "3");
  cr_expect_eq(names.service.counts().own, 1);
}

Test(name_service, an_address_of_another_nodes_block_is_not_believed) {
  Service names;
  names.run('b', "web", "{" + NameHouse::on("app", "10.1.0.2") + "}");
  cr_expect_eq(names.ask("web"), "0");
}

Test(name_service, nobody_but_containers_is_answered) {
  Service names;
  cr_expect_eq(names.ask("web", 1, "192.0.2.1"), "-");
  cr_expect_eq(names.service.counts().refused, 1);
}

Test(name_service, who_has_joined_later_may_ask_from_any_of_its_addresses) {
  Service names;
  const std::string id = containerId(NameHouse::idOf("api"));
  names.service.answerLateJoiners({{address("172.17.0.2"), id}});
  cr_expect_eq(names.ask("web", 1, "172.17.0.2"), "10.1.0.17");
  names.service.answerLateJoiners({});
  cr_expect_eq(names.ask("web", 1, "172.17.0.2"), "-");
}

Test(name_service, without_others_a_single_word_is_no_name_and_the_rest_a_failure) {
  Service names;
  cr_expect_eq(names.ask("nobody"), "3");
  cr_expect_eq(names.ask("www.example.com"), "2");
  cr_expect_eq(names.service.counts().unanswered, 2);
}

Test(name_service, says_why) {
  Service names;
  names.run('a', "old", "{" + NameHouse::on("app", "10.1.0.4") + "}",
            R"({"Aliases":{"app":["web"]}})", "exited");
  std::string told = base::encodeJson(names.service.explain("api", "web"));
  cr_expect_neq(told.find(R"("Networks":["app"])"), told.npos, "%s", told.c_str());
  cr_expect_neq(told.find(R"("Answered":true,"Reason":"")"), told.npos);
  cr_expect_neq(told.find(R"("Answered":false,"Reason":"it is not running")"), told.npos);
  cr_expect_not(names.service.explain("nobody", "web").has_value());
  cr_expect(names.service.explain("", "web").has_value());
}

Test(name_service, a_container_can_stand_for_what_is_outside) {
  Service names;
  auto label = [](const std::string& value) {
    return R"({"io.drover.external":")" + value + "\"}";
  };
  auto run = [&](const std::string& name, const std::string& value) {
    names.run('a', name, "{" + NameHouse::on("app", "10.1.0.5") + "}", "{}", "exited",
              label(value));
  };
  run("db", "10.1.0.17, 2001:db8::7");
  cr_expect_eq(names.ask("db"), "10.1.0.17");
  cr_expect_eq(names.ask("db", dns::typeSrv), "0");
  cr_expect_eq(names.ask("db", dns::typeAaaa), "?");
  // Nobody who could be asked for it is there.
  run("mail", "mail.example.com");
  cr_expect_eq(names.ask("mail.drover.internal"), "2");
  run("odd", "..");
  cr_expect_eq(names.ask("odd"), "0");
}

Test(name_service, a_name_outside_is_told_with_what_it_means_there) {
  Service names;
  std::string asked;
  OtherServer other(names.stage, [&](const std::string& question) {
    asked = question;
    return answerTo(question, {{"db.example.com", 1, 60, bytesOf("10.1.0.17")}});
  });
  names.run('a', "api", "{" + NameHouse::on("app", "10.1.0.2") + "}",
            R"({"Dns":[")" + other.where() + "\"]}");
  names.run('b', "db", "{" + NameHouse::on("app", "10.1.0.18") + "}", "{}", "running",
            R"({"io.drover.external":"DB.example.com"})");
  for (const char* name : {"db", "db", "db.app"}) {
    cr_expect_eq(names.ask(name), "10.1.0.17");
    cr_expect_neq(asked.find(labelsOf("db.example.com")), asked.npos);
  }
  cr_expect_eq(other.asked, 1, "it is remembered");
  std::string told = names.service.answer(question("db"), address("10.1.0.2"), false, nullptr);
  cr_expect_eq(numberAt(told, 6), 2u, "an alias, and its address");
  cr_expect_neq(told.find(labelsOf("db.example.com")), told.npos);
}

// Who has asked once may go on asking the same address, whatever becomes of the tasks.
Test(name_service, a_service_has_one_address) {
  Service names;
  overlay::Network network = *names.networks.find("app");
  network.virtualIps = {{"s1", address("10.1.0.251")}};
  network.hostIps = {{node('a'), address("10.1.0.253")}};
  std::string key = std::string(overlay::networkKind.prefix) + network.id;
  names.objects.all[key].value = overlay::encode(network);
  names.feed.objectChanged(key);
  names.run('a', "api", "{" + NameHouse::on("app", "10.1.0.2") + "}");
  names.run('b', "shop.1", "{" + NameHouse::on("app", "10.1.0.17") + "}",
            R"({"Aliases":{"app":["shop"]}})", "running",
            R"({"com.docker.swarm.service.id":"s1"})");
  for (const char* name : {"shop", "shop.app"}) {
    std::string told = names.ask(name);
    cr_expect_eq(told, "10.1.0.251", "%s: %s", name, told.c_str());
  }
  cr_expect_eq(names.ask("shop", dns::typeAaaa), "0");
  for (const char* name : {"tasks.shop", "shop.1"}) cr_expect_eq(names.ask(name), "10.1.0.17");
}

Test(name_service, the_fast_path_leaves_to_the_engine_what_it_may_answer_differently) {
  Service names;
  const auto on = [](const char* address) { return "{" + NameHouse::on("app", address) + "}"; };
  names.run('a', "paused", on("10.1.0.3"), "{}", "paused");
  names.run('a', "one", on("10.1.0.4"), R"({"Hostname":"twin","Aliases":{"app":["both"]}})");
  names.run('b', "two", on("10.1.0.18"), R"({"Hostname":"twin","Aliases":{"app":["both"]}})");
  names.run('b', "hidden", "{" + NameHouse::on("back", "10.2.0.17") + "}");
  const auto respond = [&](const std::string& query) {
    return names.service.answerInsteadOfEngine(containerId(NameHouse::idOf("api")),
                                               address("10.1.0.2"), query);
  };
  cr_expect(respond(question("web")).ends_with(bytesOf("10.1.0.17")));
  cr_expect(respond(question("one")).ends_with(bytesOf("10.1.0.4")));
  cr_expect_eq(numberAt(respond(question("both")), 6), 2);
  cr_expect_eq(numberAt(respond(question("web", dns::typeAaaa)), 6), 0);
  for (const char* name : {"paused", "twin", "hidden", "unknown", "www.example.com"})
    cr_expect(respond(question(name)).empty(), "%s", name);
  cr_expect(respond(question("4.0.1.10.in-addr.arpa", dns::typePtr)).empty());
  cr_expect(respond(std::string(12, '\1')).empty());
}
