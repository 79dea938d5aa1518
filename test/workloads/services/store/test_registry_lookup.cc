// The registry is a mock that follows the OCI Distribution Specification and the token
// authentication of Docker Hub, which cannot run here.

#include "workloads/services/store/registry_lookup.h"

#include <criterion/criterion.h>

#include <string>
#include <vector>

#include "base/base64.h"

using namespace std::chrono_literals;

namespace {

std::string someDigest() {
  return "sha256:" + std::string(64, 'a');
}

std::string manifestFound() {
  return "HTTP/2 200\r\ndocker-content-digest: " + someDigest() + "\r\n\r\n";
}

std::string challengeTo(const std::string& realm) {
  return "HTTP/1.1 401 Unauthorized\r\nWww-Authenticate: Bearer realm=\"" + realm +
         "\",service=\"registry.docker.io\"\r\n\r\n";
}

struct MockRegistry {
  std::vector<std::string> responses;
  std::vector<services::RegistryRequest> requests = {};

  // The fault "engine" stands for a lookup that is left to the engine.
  services::TagLookup lookUp(const char* name, const std::string& auth = "",
                             const char* info = "{}") {
    auto send = [this](const services::RegistryRequest& request) {
      requests.push_back(request);
      return responses.at(requests.size() - 1);
    };
    const auto image = docker::parseImageReference(name).value_or(docker::ImageReference());
    return services::lookUpTag(image, base::toBase64(auth), info, send)
        .value_or(services::TagLookup{"", "engine"});
  }
};

}  // namespace

Test(registry_lookup, docker_hub_gets_a_token_request_and_only_head_requests) {
  MockRegistry hub{{challengeTo("https://auth.docker.io/token"),
                    "HTTP/2 200\r\n\r\n{\"token\":\"t\"}", manifestFound()}};
  cr_expect_eq(hub.lookUp("nginx:1", R"({"username":"Aladdin","password":"open sesame"})").digest,
               someDigest());
  cr_assert_eq(hub.requests.size(), 3);
  cr_expect_eq(hub.requests[0].url, "https://registry-1.docker.io/v2/library/nginx/manifests/1");
  cr_expect(hub.requests[0].isHead && hub.requests[2].isHead);
  cr_expect(hub.requests[1].url.starts_with(
      "https://auth.docker.io/token?service=registry.docker.io&scope="));
  cr_expect_eq(hub.requests[1].headers.at(0), "Authorization: Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==");
  cr_expect_eq(hub.requests[2].headers.back(), "Authorization: Bearer t");
}

Test(registry_lookup, a_password_never_goes_to_a_plain_http_realm) {
  MockRegistry hub{{challengeTo("http://auth.example/token")}};
  cr_expect_eq(hub.lookUp("nginx:1", R"({"username":"a","password":"b"})").digest, "");
  cr_expect_eq(hub.requests.size(), 1);
}

Test(registry_lookup, a_rate_limit_is_reported_with_its_pause) {
  MockRegistry hub{{"HTTP/1.1 429 Too Many Requests\r\nRetry-After: 600\r\n\r\n"}};
  const services::TagLookup lookup = hub.lookUp("nginx:1");
  cr_expect(lookup.isRateLimited && lookup.retryAfter == 600s && lookup.digest.empty());
}

Test(registry_lookup, only_an_insecure_registry_is_tried_over_http) {
  const char* info = R"({"RegistryConfig":{"InsecureRegistryCIDRs":["127.0.0.0/8"]}})";
  MockRegistry local{{"", manifestFound()}}, remote{{""}};
  cr_expect_eq(local.lookUp("localhost:5000/a:1", "", info).digest, someDigest());
  cr_expect_eq(local.requests.at(1).url, "http://localhost:5000/v2/a/manifests/1");
  cr_expect_eq(remote.lookUp("10.0.0.1:5000/a:1", "", info).fault, "engine");
}

Test(registry_lookup, a_mirror_or_an_invalid_digest_leaves_the_lookup_to_the_engine) {
  MockRegistry hub{{"HTTP/2 200\r\ndocker-content-digest: nonsense\r\n\r\n"}};
  cr_expect_eq(hub.lookUp("nginx:1", "", R"({"RegistryConfig":{"Mirrors":["https://m"]}})").fault,
               "engine");
  cr_expect(hub.requests.empty());
  cr_expect_eq(hub.lookUp("nginx:1").fault, "engine");
}
