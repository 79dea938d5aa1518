#include "workloads/rollouts/overlap_rules.h"

#include <criterion/criterion.h>

#include "labels/decode.h"
#include "test/texts.h"

namespace {

// `label` is empty or ends with a comma.
std::string overlapRefusal(const std::string& label, const std::string& host,
                           bool hasOverlayNetworks = true) {
  const std::string body = R"({"Image":"x","Labels":{)" + label +
                           R"("com.docker.compose.container-number":"1",)"
                           R"("io.drover.update.order":"start-first"},"HostConfig":{)" +
                           host + "}}";
  const docker::CreateRequest request(body);
  return rollouts::whyCannotOverlap(request, labels::decode(request).policy, hasOverlayNetworks);
}

}  // namespace

Test(overlap_rules, two_copies_must_be_able_to_coexist) {
  const char* ports = R"("PortBindings":{"80/tcp":[{"HostPort":"8080"}]})";
  const char* cases[][3] = {
      {"", ports, ""},
      {"", R"("PortBindings":{"80/tcp":[{"HostIp":"127.0.0.1","HostPort":""}]})", ""},
      {"", R"("PortBindings":{"80/tcp":[{"HostIp":"127.0.0.1","HostPort":"80"}]})", "use a route"},
      {"", R"("PortBindings":{"80/tcp":[{"HostIp":"10.0.0.1","HostPort":"80"}]})", "one address"},
      {R"("io.drover.publish":"host",)", ports, "cannot be shared"},
      {"", R"("NetworkMode":"host")", "host's network"},
      {"", R"("NetworkMode":"container:db")", "another container"},
      {R"("io.drover.global":"true",)", "", "global"},
      {R"("io.drover.fence":"strict",)", "", "fencing"},
      {"", R"("Binds":["data:/data:ro"],"Mounts":[{"Type":"tmpfs","Target":"/t"}])", ""},
      {"", R"("Binds":["data:/data:rw"])", "shared-data=true"},
      {"", R"("Mounts":[{"Type":"bind","Source":"/srv/a","Target":"/a"}])", "/srv/a"},
      {"", R"("Mounts":[{"Type":"volume","Target":"/cache"}])", "the volume at /cache"},
      {R"("io.drover.update.shared-data":"true",)", R"("Binds":["data:/data"])", ""}};
  for (const auto& [label, host, words] : cases) {
    const std::string why = overlapRefusal(label, host);
    cr_expect(*words ? test::holds(why, words) : why.empty(), "%s%s: %s", label, host, why.c_str());
  }
  cr_expect(test::holds(overlapRefusal("", "", false), "overlay_networks"));
}
