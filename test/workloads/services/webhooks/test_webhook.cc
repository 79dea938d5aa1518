// Webhooks: what one can be asked for, what it scales to, and what registries tell.

#include "workloads/services/webhooks/webhook.h"

#include <criterion/criterion.h>

#include "test/workloads/services/service_stage.h"
#include "workloads/services/webhooks/push_notice.h"

using namespace services;

namespace {

std::string told(std::string_view message) {
  std::optional<std::vector<docker::ImageReference>> images = pushedImages(message);
  if (!images) return "none";
  std::string all;
  for (const docker::ImageReference& each : *images) all += each.canonical() + " ";
  return all;
}

}  // namespace

Test(webhooks, are_read_as_they_were_written) {
  for (const char* each : {R"({"Action":"scale","Service":"s","By":-2,"Min":2})",
                           R"({"Action":"scale","Service":"s","Max":9})", R"({"Action":"update"})",
                           R"({"Action":"scale-pool","Pool":"p","By":1})"}) {
    std::optional<Webhook> hook = decodeWebhook("id", each);
    cr_assert(hook, "%s", each);
    hook->created = "2026-12-23T00:00:00Z";
    cr_expect(decodeWebhook("id", encode(*hook)) == hook, "%s", each);
  }
  cr_expect_eq(webhookId("token").size(), 25);
  cr_expect_neq(webhookId("token"), webhookId("other"));
}

Test(webhooks, that_make_no_sense_are_refused) {
  const std::pair<const char*, const char*> wrong[] = {
      {"", "Action must be"},
      {R"({"Action":"remove","Service":"s"})", "Action must be"},
      {R"({"Action":"scale-pool","Service":"s"})", "requires a Pool"},
      {R"({"Action":"scale-pool","Pool":"p","Max":"3"})", "Max must be a number of hosts"},
      {R"({"Action":"scale-pool","Pool":"p","Min":4,"Max":3})", "Max must not be less"},
      {R"({"Action":"scale"})", "requires a Service"},
      {R"({"Action":"scale","Service":"s"})", "requires a Max"},
      {R"({"Action":"scale","Service":"s","By":0,"Max":3})", "By must be"},
      {R"({"Action":"scale","Service":"s","By":1001,"Max":3})", "By must be"},
      {R"({"Action":"scale","Service":"s","Min":4,"Max":3})", "Max must not be less"},
      {R"({"Action":"scale","Service":"s","Min":-1,"Max":3})", "Max must not be less"},
      {R"({"Action":"scale","Service":"s","Max":10001})", "Max must not be less"}};
  for (const auto& [request, why] : wrong) {
    cr_expect(test::has(webhookFault(request), why), "%s: %s", request,
              webhookFault(request).c_str());
    cr_expect_not(decodeWebhook("id", request));
  }
}

Test(webhooks, scale_within_their_bounds) {
  Webhook more;
  more.by = 3;
  more.least = 2;
  more.most = 6;
  cr_expect(more.scaled(0, 0) == 3 && more.scaled(4, 0) == 6 && more.scaled(6, 0) == 6);
  cr_expect_eq(more.scaled(9, 0), 9, "somebody wanted more");
  Webhook fewer = *decodeWebhook("id", R"({"Action":"scale","Service":"s","By":-3,"Min":2})");
  cr_expect(fewer.scaled(9, 0) == 6 && fewer.scaled(4, 0) == 2 && fewer.scaled(2, 0) == 2);
  cr_expect_eq(fewer.scaled(1, 0), 1, "somebody wanted fewer");
  cr_expect(fewer.scaled(UINT64_MAX, 0) < 10'000);
  Webhook any = *decodeWebhook("id", R"({"Action":"scale","Service":"s","Min":2,"Max":5})");
  cr_expect(any.scaled(3, 4) == 4 && any.scaled(3, 0) == 2 && any.scaled(3, UINT64_MAX) == 5);
  Webhook pool = *decodeWebhook("id", R"({"Action":"scale-pool","Pool":"p","By":-1})");
  cr_expect_eq(pool.scaled(1, 0), 0, "a pool may be empty");
}

Test(push_notices, of_each_registry_are_understood) {
  cr_expect_eq(told(R"({"push_data":{"tag":"1"},"repository":{"repo_name":"acme/app"}})"),
               "docker.io/acme/app:1 ");
  cr_expect_eq(told(R"({"events":[
    {"action":"pull","target":{"repository":"app","tag":"1"},"request":{"host":"r:5000"}},
    {"action":"push","target":{"repository":"app"},"request":{"host":"r:5000"}},
    {"action":"push","target":{"repository":"app","tag":"2"},"request":{"host":"r:5000"}}]})"),
               "r:5000/app:2 ");
  for (const char* kind : {"package", "registry_package"})
    cr_expect_eq(told(std::string(R"({"action":"published",")") + kind +
                      R"(":{"package_version":{"package_url":"ghcr.io/Acme/app:3"}}})"),
                 "ghcr.io/acme/app:3 ");
  cr_expect_eq(told(R"({"package":{"package_version":{"package_url":"ghcr.io/acme/app:"}}})"), "");
  cr_expect_eq(told(R"({"docker_url":"quay.io/a/b","updated_tags":["1","2"]})"),
               "quay.io/a/b:1 quay.io/a/b:2 ");
  cr_expect_eq(told(R"({"docker_url":"quay.io/a/b","updated_tags":{"3":"d"}})"), "quay.io/a/b:3 ");
}

Test(push_notices, that_are_none_are_told_from_those_without_an_image) {
  for (const char* none : {"", "x", "[]", "{}", R"({"zen":"Design for failure."})"})
    cr_expect_eq(told(none), "none", "%s", none);
  for (const char* empty :
       {R"({"events":3})", R"({"push_data":[]})", R"({"package":null})", R"({"updated_tags":1})",
        R"({"push_data":{"tag":"1"},"repository":{"repo_name":"no name"}})"})
    cr_expect_eq(told(empty), "", "%s", empty);
}
