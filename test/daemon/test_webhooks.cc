// Webhooks that update services, with an engine that stands in for the registry.

#include "workloads/services/webhooks/webhooks.h"

#include <criterion/criterion.h>

#include <string>

#include "test/cluster_checks.h"

using namespace test;

Test(webhooks, a_registry_that_moves_the_tag_after_it_has_told_is_asked_again) {
  const std::string before = "sha256:" + std::string(64, 'a');
  const std::string pushed = "sha256:" + std::string(64, 'b');
  Hosts hosts(1);
  Host& host = hosts.one();
  base::HttpReply service = host.ask("POST", "/services/create",
                                     R"({"Name":"web","Mode":{"Replicated":{"Replicas":0}},)"
                                     R"("TaskTemplate":{"ContainerSpec":{"Image":"app:1@)" +
                                         before + "\"}}}");
  cr_assert_eq(service.status, 201, "%s", service.body.c_str());
  base::HttpReply hook =
      host.ask("POST", "/drover/webhooks", R"({"Action":"update","Service":"web"})");
  cr_assert_eq(hook.status, 201, "%s", hook.body.c_str());

  int lookups = 0;
  host.engine.first = [&](const std::string& asked) -> std::string {
    if (!asked.starts_with("GET /distribution/")) return "";
    return answerOf(R"({"Descriptor":{"digest":")" + (lookups++ == 0 ? before : pushed) + "\"}}");
  };
  const std::string id(base::text(base::parseJson(hook.body), "ID"));
  cr_assert_eq(host.ask("POST", "/drover/webhooks/" + id).status, 200);
  hosts.stage.until([&] { return lookups == 2; });
  hosts.stage.until([&] { return holds(host.logged(), "a new image from its registry"); });
  cr_expect(holds(host.get("/services/web"), "app:1@" + pushed));
}
