// Networks of the cluster, among whole droverds whose engines and kernels are not real.

#include <criterion/criterion.h>

#include <set>
#include <string>

#include "docker/merge_json.h"
#include "test/cluster_checks.h"

using namespace test;
using base::HttpReply;

namespace {

// An engine's own networks, as far as parts of the cluster's need them.
class EngineNetworks {
 public:
  explicit EngineNetworks(SmallDocker& engine) : engine_(engine) {
    engine.images = {"app"};
    engine.first = [this](const std::string& asked) { return answer(asked); };
  }
  EngineNetworks(const EngineNetworks&) = delete;
  EngineNetworks& operator=(const EngineNetworks&) = delete;

  std::map<std::string, std::string> bodies;  // of creates, by name
  std::string made;                           // the body of the last container's create
  std::string refusal;                        // of a removal

 private:
  std::string answer(const std::string& asked) {
    const std::string get = "GET /networks/", remove = "DELETE /networks/id-of-";
    if (asked == "POST /networks/create") {
      std::string body = engine_.docker.lastBody();
      bodies[std::string(base::text(base::parseJson(body), "Name"))] = body;
      return answerOf("{\"Id\":\"x\"}", "201 Created");
    }
    if (asked.starts_with(get)) {
      std::string name = asked.substr(get.size());
      auto found = bodies.find(name);
      if (found == bodies.end()) return "";
      docker::JsonObject network = *docker::JsonObject::parse(found->second);
      network.set("Id", "\"id-of-" + name + "\"");
      network.set("Containers", "{\"" + engine_.host + "\":{}}");
      return answerOf(network.text());
    }
    if (asked.starts_with(remove)) {
      if (!refusal.empty()) return answerOf(refusal, "403 Forbidden");
      bodies.erase(asked.substr(remove.size()));
      return answerOf("", "204 No Content");
    }
    if (asked.starts_with("POST /containers/create")) made = engine_.docker.lastBody();
    return "";
  }

  SmallDocker& engine_;
};

struct Spanning {
  explicit Spanning(int count) : hosts(count, true, oftenCompared(), true) {
    for (const std::unique_ptr<Host>& each : hosts.hosts) {
      engines.push_back(std::make_unique<EngineNetworks>(each->engine));
      hosts.stage.until([&] { return each->agent().objectVoters().size() == hosts.hosts.size(); });
    }
  }
  std::string make(Host& host, const std::string& name) {
    HttpReply reply = host.ask("POST", "/networks/create", "{\"Name\":\"" + name + "\"}");
    cr_assert_eq(reply.status, 201, "%s", reply.body.c_str());
    return std::string(base::text(base::parseJson(reply.body), "Id"));
  }
  // The address that a new container there asks its engine for.
  std::string addressOn(size_t host, const std::string& network) {
    std::string body =
        create("app", R"("HostConfig":{"NetworkMode":")" + network +
                          R"("},"Labels":{"io.drover.node":")" + hosts.hosts[host]->name() + "\"}");
    HttpReply made = hosts.one().ask("POST", "/containers/create", body);
    cr_assert_eq(made.status, 201, "%s", made.body.c_str());
    const rapidjson::Document json = base::parseJson(engines[host]->made);
    cr_assert(base::member(json, "NetworkingConfig"), "%s", engines[host]->made.c_str());
    const rapidjson::Value& endpoint = json["NetworkingConfig"]["EndpointsConfig"]["app"];
    return std::string(base::text(endpoint["IPAMConfig"], "IPv4Address"));
  }

  Hosts hosts;
  std::vector<std::unique_ptr<EngineNetworks>> engines;
};

}  // namespace

Test(networks, one_that_was_created_is_known_to_all_at_once) {
  Spanning three(3);
  std::string id = three.make(three.hosts.one(), "app");
  for (const std::unique_ptr<Host>& each : three.hosts.hosts) {
    for (const std::string& reference : {id, id.substr(0, 12), std::string("app")}) {
      HttpReply shown = each->ask("GET", "/networks/" + reference);
      cr_expect_eq(base::text(base::parseJson(shown.body), "Id"), id, "%s", shown.body.c_str());
    }
    expectRefused(each->ask("POST", "/networks/create", "{\"Name\":\"app\"}"), 409,
                  "network with name app already exists");
    cr_expect_neq(each->get("/networks").find(id), std::string::npos);
  }
  cr_expect(three.engines[0]->bodies.contains("app"), "its engine has checked it");
  cr_expect(three.engines[1]->bodies.empty(), "nobody needs it there yet");
}

Test(networks, containers_go_anywhere_and_get_different_addresses) {
  Spanning three(3);
  std::string id = three.make(three.hosts.two(), "app");
  std::set<std::string> addresses;
  for (size_t host : {0, 1, 2, 0, 1, 2, 0})
    cr_expect(addresses.insert(three.addressOn(host, host == 1 ? id : "app")).second);
  for (const std::unique_ptr<EngineNetworks>& each : three.engines) {
    const rapidjson::Document part = base::parseJson(each->bodies.at("app"));
    cr_expect_eq(base::text(part["Labels"], "io.drover.network.id"), id);
    cr_expect_neq(each->made.find("\"NetworkMode\":\"app\""), std::string::npos, "by its name");
  }
}

Test(networks, are_removed_everywhere_unless_a_container_is_on_them) {
  Spanning three(3);
  std::string id = three.make(three.hosts.one(), "app");
  three.addressOn(1, "app");
  three.engines[1]->refusal = "{\"message\":\"network app id id-of-app has active endpoints\"}";
  expectRefused(three.hosts.three().ask("DELETE", "/networks/app"), 403,
                "network app id " + id + " has active endpoints");
  three.engines[1]->refusal.clear();
  cr_expect_eq(three.hosts.three().ask("DELETE", "/networks/app").status, 204);
  for (size_t i = 0; i < 3; i++) {
    cr_expect(three.engines[i]->bodies.empty());
    cr_expect_eq(three.hosts.hosts[i]->ask("GET", "/networks/app").status, 404);
  }
  three.make(three.hosts.two(), "app");
}

Test(networks, one_that_an_engine_refuses_is_none) {
  Spanning two(2);
  two.hosts.one().engine.first = [](const std::string& asked) {
    return asked == "POST /networks/create"
               ? answerOf(R"({"message":"invalid"})", "400 Bad Request")
               : std::string();
  };
  expectRefused(two.hosts.one().ask("POST", "/networks/create", R"({"Name":"app"})"), 400,
                "invalid");
  two.make(two.hosts.two(), "app");
}

Test(networks, an_overlay_that_cannot_be_created_is_rejected_for_the_real_reason) {
  Spanning two(2);
  two.hosts.one().engine.first = [](const std::string& asked) {
    return asked == "POST /networks/create"
               ? answerOf(R"({"message":"predefined"})", "403 Forbidden")
               : std::string();
  };
  auto create = [&](const char* body) {
    return two.hosts.one().ask("POST", "/networks/create", body);
  };
  expectRefused(create(R"({"Name":"bridge","Driver":"overlay"})"), 403, "predefined");
  expectRefused(create(R"({"Name":"app","Driver":"overlay","IPAM":{"Driver":"other"}})"), 501,
                "the default IPAM driver");
}

Test(networks, an_address_that_was_asked_for_is_one_containers) {
  Spanning two(2);
  HttpReply made = two.hosts.one().ask(
      "POST", "/networks/create", R"({"Name":"app","IPAM":{"Config":[{"Subnet":"10.1.0.0/24"}]}})");
  cr_assert_eq(made.status, 201, "%s", made.body.c_str());
  auto asked = [](const std::string& node, const std::string& ip) {
    return create("app", R"("HostConfig":{"NetworkMode":"app"},"Labels":{"io.drover.node":")" +
                             node + R"("},"NetworkingConfig":{"EndpointsConfig":{"app":)" +
                             R"({"IPAMConfig":{"IPv4Address":")" + ip + R"("}}}})");
  };
  // In a block of the one, of the other, and of nobody.
  for (const char* ip : {"10.1.0.5", "10.1.0.20", "10.1.0.200"}) {
    for (Host* host : {&two.hosts.one(), &two.hosts.two()}) {
      HttpReply reply = two.hosts.one().ask("POST", "/containers/create", asked(host->name(), ip));
      if (host == &two.hosts.one()) {
        cr_expect_eq(reply.status, 201, "%s: %s", ip, reply.body.c_str());
      } else {
        expectRefused(reply, 403, "Address already in use");
      }
    }
  }
}
