// Clones: what they are made of, and who answers for whom.

#include "workloads/services/store/clone.h"

#include <criterion/criterion.h>

#include "base/json.h"
#include "test/workloads/services/service_stage.h"
#include "test/workloads/services/spec_text.h"

using namespace services;
using namespace test;

namespace {

const std::string original = R"({"Name":"web","Labels":{"io.drover.answered-by":"x","a":"1"},
  "TaskTemplate":{"ContainerSpec":{"Image":"web:1","Env":["A=1"]},
                  "Networks":[{"Target":"app","Aliases":["www"]}]},
  "EndpointSpec":{"Mode":"vip","Ports":[{"TargetPort":80,"PublishedPort":8080}]}})";

Service labelled(const std::string& id, const std::string& name, const std::string& labels) {
  Service service;
  service.id = id;
  setSpec(service, R"({"Name":")" + name + R"(","Labels":{)" + labels +
                       R"(},"TaskTemplate":{"ContainerSpec":{"Image":"i"}}})");
  return service;
}

ServiceDirectory::Services allOf(const std::vector<Service>& services) {
  ServiceDirectory::Services all;
  for (const Service& each : services) all[each.id] = each;
  return all;
}

}  // namespace

Test(clones, are_the_same_but_for_what_is_the_originals_own) {
  Spec spec = readSpec(cloneSpec(original, "{}"));
  cr_expect_eq(spec.name, "web-clone");
  cr_expect_eq(spec.cloneOf, "web");
  cr_expect(spec.answeredBy.empty() && spec.ports.empty() && spec.hasVirtualIps);
  cr_assert_eq(spec.networks.size(), 1);
  cr_expect(spec.networks[0].target == "app" && spec.networks[0].aliases.empty());
  std::string changed = cloneSpec(original, R"({"Name":"web-2","Labels":{"a":null},
    "TaskTemplate":{"ContainerSpec":{"Image":"web:2","Env":["B=1"]}},
    "EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":8081}]}})");
  const rapidjson::Document json = base::parseJson(changed);
  cr_expect_eq(readSpec(changed).name, "web-2");
  cr_expect_eq(readSpec(changed).ports.at(0).published, 8081);
  cr_expect_not(json["Labels"].HasMember("a"));
  const rapidjson::Value& container = json["TaskTemplate"]["ContainerSpec"];
  cr_expect_eq(base::text(container, "Image"), "web:2");
  cr_expect(base::texts(container, "Env") == std::vector<std::string>{"B=1"},
            "a list is one thing");
}

Test(clones, answer_when_their_original_says_so) {
  using Answerers = ingress::Answerers;
  Service web = labelled("1", "web", ""),
          clone = labelled("2", "web-2", R"("io.drover.clone-of":"web")"),
          other = labelled("3", "other", R"("io.drover.clone-of":"nobody")");
  cr_expect(answerers(allOf({web, clone, other})) ==
            (ingress::ServiceAnswerers{{"1", {{"1", 100}, {"2", 0}}}}));
  const std::pair<const char*, Answerers> cases[] = {
      {"web-2", {{"1", 0}, {"2", 100}}},      {"2", {{"1", 0}, {"2", 100}}},
      {"web-2=10%", {{"1", 90}, {"2", 10}}},  {"web-2=0%", {{"1", 100}, {"2", 0}}},
      {"web-2=101%", {{"1", 100}, {"2", 0}}}, {"web-2=%", {{"1", 100}, {"2", 0}}},
      {"web-2=10", {{"1", 100}, {"2", 0}}},   {"other", {{"1", 100}, {"2", 0}}}};
  for (const auto& [by, wanted] : cases) {
    web = labelled("1", "web", std::string(R"("io.drover.route-to":")") + by + "\"");
    ingress::ServiceAnswerers all = answerers(allOf({web, clone, other}));
    cr_expect(all["1"] == wanted, "%s", by);
    cr_expect(sharesOf(all) == wanted, "%s", by);
  }
  cr_expect(answerers(allOf({web, other})).empty(), "its clone is gone, and it answers itself");
  cr_expect(answerers(allOf({clone})).empty(), "a clone without its original is a service");
}
