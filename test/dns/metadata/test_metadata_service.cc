// What containers learn of themselves and of those that they work with.

#include "dns/metadata/metadata_service.h"

#include <criterion/criterion.h>

#include <string>

#include "base/log.h"
#include "test/dns/name_house.h"
#include "test/stage.h"

using namespace test;
using metadata::MetadataService;

namespace {

struct Metadata : NameHouse {
  Metadata()
      : names({runtime, index, networks, {}, true, 0}),
        service({stage.loop, nodes, index, names, log, true, 0}) {
    names.follow(feed);
    service.follow(feed);
    run('a', "Api", "{" + on("app", "10.1.0.2") + "}", R"({"Hostname":"front"})", "running",
        ofShop("api", "1",
               R"(,"io.drover.sidekicks":"log, cron","io.drover.metadata":"{\"color\":\"red\"}")"));
    run('b', "web1", "{" + on("app", "10.1.0.17") + "}", "{}", "running", ofShop("web", "10"));
    run('a', "web2", "{" + on("app", "10.1.0.3") + "}", "{}", "running", ofShop("web", "2"));
    run('b', "lonely", "{" + on("back", "10.2.0.17") + "}");
  }
  ~Metadata() { feed.close(); }

  static std::string ofShop(const std::string& service, const std::string& number,
                            const std::string& more = "") {
    return R"({"com.docker.compose.project":"shop","com.docker.compose.service":")" + service +
           R"(","com.docker.compose.container-number":")" + number + "\"" + more + "}";
  }

  base::Task<base::AnswerServer::Answer> asked(std::string target, std::string accept = "",
                                               std::string from = "10.1.0.2") {
    return service.answer({"GET", std::move(target), std::move(accept), std::move(from)});
  }
  // The answer, after its status if that is not 200.
  std::string get(std::string target, std::string accept = "", std::string from = "10.1.0.2") {
    auto answer = stage.run(asked(std::move(target), std::move(accept), std::move(from)));
    return (answer.status == 200 ? "" : std::to_string(answer.status) + " ") + answer.body;
  }

  base::Task<> waitFor(std::string target, std::string from, std::string& told) {
    base::AnswerServer::Answer answer = co_await asked(std::move(target), "", std::move(from));
    told = std::move(answer.body);
  }

  dns::NameService names;
  MetadataService service;
};

}  // namespace

Test(metadata, leads_to_each_value_by_its_path) {
  Metadata metadata;
  const std::pair<const char*, std::string> cases[] = {
      {"/", "2015-07-25\n2015-12-19\n2016-07-29\nlatest\n"},
      {"/latest",
       "containers/\nenvironment_name\nenvironment_uuid\nhosts/\nnetworks/\nself/\nservices/\n"
       "stacks/\nversion\n"},
      {"/latest/self/container/name", "api"},
      {"/2015-12-19/self/container/name", "Api"},
      {"/latest/self/container/hostname", "front"},
      {"/latest/self/container/primary_ip", "10.1.0.2"},
      {"/latest/self/container/health_state", ""},
      {"/latest/self/container/labels/com.docker.compose.service", "api"},
      {"/latest/self/service/metadata/color", "red"},
      {"/latest/self/service/sidekicks/1", "cron"},
      {"/latest/self/stack/services/", "0=api\n1=web\n"},
      {"/2015-07-25/self/stack/services/1", "web"},
      {"/latest/self/host/name", "one"},
      {"/latest/services/web/scale", "2"},
      {"/latest/services/web/containers", "0=web2\n1=web1\n"},
      {"/2015-07-25/services/web/containers", "0\n1\n"},
      {"/latest/containers/WEB1/ips/0", "10.1.0.17"},
      {"/latest/containers/1/nothing", "404 Not found\n"},
      {"/latest/containers/7", "404 Not found\n"},
      {"/latest/containers/lonely", "404 Not found\n"},
      {"/latest/networks", "0=app\n"},
      {"/latest/hosts", "0=one\n1=two\n"},
      {"/2014-01-01/self", "404 Invalid version\n"},
      {"/latest/%zz", "400 Invalid path\n"},
  };
  for (const auto& [path, expected] : cases)
    cr_expect_eq(metadata.get(path), expected, "%s: %s", path, metadata.get(path).c_str());
}

Test(metadata, is_json_for_who_asks_for_it) {
  Metadata metadata;
  const char* json = "application/json";
  cr_expect_eq(metadata.get("/latest/self/container/ips", json), R"(["10.1.0.2"])");
  cr_expect_eq(metadata.get("/latest/self/container/health_state", json), "null");
  cr_expect_eq(metadata.get("/latest/self/container/ips", "text/plain, application/json"), "0\n");
  cr_expect_eq(metadata.get("/latest/no", json),
               R"(404 {"type":"error","code":404,"message":"Not found"})");
}

Test(metadata, is_told_to_containers_of_the_clusters_networks_alone) {
  Metadata metadata;
  cr_expect_eq(metadata.get("/latest", "", "10.9.0.1"), "404 Not found\n");
  cr_expect_eq(metadata.get("/latest", "", "nobody"), "404 Not found\n");
  base::AnswerServer::Answer answer =
      metadata.stage.run(metadata.service.answer({"POST", "/latest", "", "10.1.0.2"}));
  cr_expect_eq(answer.status, 405);
}

Test(metadata, clients_wait_for_a_change) {
  Metadata metadata;
  std::string version = metadata.get("/latest/version");
  cr_expect_neq(metadata.get("/latest/version?wait=true&value=other"), "");
  metadata.stage.turns(3);
  // The records of the beginning count as one change, if they have not yet been told of.
  version = metadata.get("/latest/version?wait=true&value=" + version);
  auto before = metadata.stage.loop.now();
  cr_expect_eq(metadata.get("/latest/version?wait=true&maxWait=1&value=" + version), version);
  cr_expect_geq((metadata.stage.loop.now() - before).count(), 1'000);
  std::string later;
  metadata.stage.start(
      metadata.waitFor("/latest/self/container/health_state?wait=true&value=", "10.1.0.2", later));
  metadata.run('a', "Api", "{" + Metadata::on("app", "10.1.0.2") + "}", R"({"Health":"healthy"})");
  metadata.stage.until([&] { return !later.empty(); });
  cr_expect_eq(later, "healthy");
}

Test(metadata, one_that_has_just_started_is_known_before_it_is_answered) {
  Metadata metadata;
  std::string told;
  metadata.stage.start(metadata.waitFor("/latest/self/container/name", "10.1.0.9", told));
  metadata.run('a', "new", "{" + Metadata::on("app", "10.1.0.9") + "}");
  metadata.stage.until([&] { return !told.empty(); });
  cr_expect_eq(told, "new");
}

Test(metadata, what_is_nested_without_end_is_not_told) {
  Metadata house;
  std::string deep = "{\\\"a\\\":" + std::string(200'000, '[') + std::string(200'000, ']') + "}";
  house.run('a', "api", "{" + NameHouse::on("app", "10.1.0.2") + "}", "{}", "running",
            Metadata::ofShop("api", "1", R"(,"io.drover.metadata":")" + deep + "\""));
  cr_expect_eq(house.get("/latest/self/service/metadata", "application/json"), "{}");
}
