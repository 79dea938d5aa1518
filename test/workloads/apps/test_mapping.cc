// Compose's output becomes specs. The integration tests compare them with `docker stack deploy`.

#include "workloads/apps/model/mapping.h"

#include <criterion/criterion.h>

#include "base/api_error.h"
#include "workloads/apps/model/json_edit.h"

using namespace apps;

namespace {

// `service` is the members of the service web, as `docker compose config` prints them.
MappedProject mapWeb(const std::string& service) {
  const JsonEdit model = modelOf(R"({"services":{"web":{"image":"x",)" + service + "}}}");
  return mapProject("Shop", model.json(), {{{"app/compose.yaml", ""}}, {"app/compose.yaml"}}, {});
}

std::string mappedAt(const std::string& service, const char* path) {
  return plainText(JsonEdit(mapWeb(service).specs.services.at("Shop_web"))[path]);
}

}  // namespace

Test(mapping, both_generations_of_compose_give_the_same_spec) {
  const char* pairs[][2] = {
      {R"("cpus":0.3)", R"("deploy":{"resources":{"limits":{"cpus":"0.30000001192092896"}}})"},
      {R"("devices":["/dev/a"])",
       R"("devices":[{"source":"/dev/a","target":"/dev/a","permissions":"rwm"}])"},
      {R"("secrets":[{"source":"s","mode":256}])",
       R"("secrets":[{"source":"s","target":"/run/secrets/s","mode":"0400"}])"},
      {R"("extra_hosts":["a:::1"])", R"("extra_hosts":["a=::1"])"}};
  for (const auto& [older, newer] : pairs)
    cr_expect(mapWeb(older).specs == mapWeb(newer).specs, "%s", older);
}

Test(mapping, text_stays_text) {
  cr_expect(mappedAt(R"("environment":{"A":"$$$$1 {{ x }}","B":"{{.Task.Slot}}"})",
                     "TaskTemplate.ContainerSpec.Env") ==
            R"(["A=$$1 {{\"{{\"}} x }}","B={{.Task.Slot}}"])");
}

Test(mapping, a_key_without_a_mapping_is_refused_by_name) {
  const char* cases[][2] = {
      {R"("post_start":[{}])", "service web: post_start is not supported"},
      {R"("deploy":{"resources":{"limits":{"disk":1}}})", "deploy.resources.limits.disk is not"},
      {R"("networks":{"n":{"ipv4_address":"10.0.0.2"}})", "networks.n: ipv4_address is not"},
      {R"("network_mode":"service:db")", "network_mode must be host or bridge"},
      {R"("ports":[{"target":1,"published":"1-9"}])", "published must be one whole number"}};
  for (const auto& [service, message] : cases) {
    std::string error;
    try {
      mapWeb(service);
    } catch (const base::ApiError& refused) {
      error = refused.what();
    }
    cr_expect(error.contains(message), "%s: %s", service, error.c_str());
  }
}
