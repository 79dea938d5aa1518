// Create requests that name no network, as different clients send them.

#include "overlay/model/default_network.h"

#include <criterion/criterion.h>

#include <string>

namespace {

docker::CreateRequest requestWith(const std::string& mode, const std::string& endpoints) {
  return docker::CreateRequest(R"({"Image":"busybox","HostConfig":{"NetworkMode":")" + mode +
                               R"("},"NetworkingConfig":{"EndpointsConfig":)" + endpoints + "}}");
}

}  // namespace

Test(default_network, is_recognized_in_the_form_of_each_client) {
  cr_expect(overlay::usesOnlyDefaultBridge(docker::CreateRequest(R"({"Image":"busybox"})")));
  cr_expect(overlay::usesOnlyDefaultBridge(requestWith("default", "{}")), "CLI 20.10");
  cr_expect(overlay::usesOnlyDefaultBridge(requestWith("default", R"({"default":{"Links":null}})")),
            "CLI 28");
  cr_expect(overlay::usesOnlyDefaultBridge(requestWith("bridge", R"({"bridge":null})")),
            "docker-py");
}

Test(default_network, is_not_assumed_when_another_network_is_named) {
  cr_expect_not(overlay::usesOnlyDefaultBridge(requestWith("host", "{}")));
  cr_expect_not(overlay::usesOnlyDefaultBridge(requestWith("container:db", "{}")));
  cr_expect_not(overlay::usesOnlyDefaultBridge(requestWith("default", R"({"app":{}})")));
  cr_expect_not(overlay::usesOnlyDefaultBridge(requestWith("bridge", R"({"bridge":{},"app":{}})")));
}

Test(default_network, is_replaced_together_with_its_endpoint_settings) {
  const std::string settings = R"({"MacAddress":"02:00:00:00:00:07"})";
  docker::CreateRequest request = requestWith("default", R"({"default":)" + settings + "}");
  overlay::replaceDefaultBridge(request, "cluster");
  cr_expect_eq(request.networkMode(), "cluster");
  cr_expect(request.endpoints() == (docker::CreateRequest::Endpoints{{"cluster", settings}}));

  request = requestWith("bridge", R"({"bridge":null})");
  overlay::replaceDefaultBridge(request, "cluster");
  cr_expect(request.endpoints() == (docker::CreateRequest::Endpoints{{"cluster", "{}"}}));

  request = requestWith("default", "{}");
  overlay::replaceDefaultBridge(request, "cluster");
  cr_expect(request.networkMode() == "cluster" && request.endpoints().empty());
}
