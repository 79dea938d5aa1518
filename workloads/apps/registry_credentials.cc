#include "workloads/apps/registry_credentials.h"

#include "docker/image_reference.h"
#include "docker/registry_auth.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/preview_checks.h"

namespace apps {
namespace {

constexpr base::milliseconds distributionTimeout(15'000);
constexpr size_t maxDistributionBytes = size_t{256} * 1024;

// Returns those of the stack or else of the environment, and those of the stack's services.
std::set<std::string> credentialsInUse(const Site& site, const Stacks& stacks,
                                       const std::string& name, const std::string& image) {
  std::string own = stacks.copyOf(name).authFor(image);
  if (own.empty()) own = docker::storedAuthFor(site.context.restrictions.registryAuth, image, "");
  std::set<std::string> all{own};
  auto byStack = stacks.services(name);
  for (const services::Service* service : byStack[name]) {
    const JsonEdit spec(service->spec);
    if (docker::registryOf(plainText(spec["TaskTemplate.ContainerSpec.Image"])) ==
        docker::registryOf(image))
      all.insert(service->auth);
  }
  all.erase("");
  return all;
}

}  // namespace

base::HttpCall distributionCall(const std::string& image, const std::string& auth) {
  base::HttpCall call =
      base::httpGet("/distribution/" + image + "/json", distributionTimeout, maxDistributionBytes);
  if (!auth.empty()) call.headers = "X-Registry-Auth: " + auth + "\r\n";
  return call;
}

base::Task<std::string> whyCredentialsLoseAccess(Site site, const Stacks& stacks, std::string name,
                                                 docker::Variables byRegistry,
                                                 std::set<std::string> images) {
  const cluster::Node here = catalog::NodeClient::here();
  for (const std::string& each : images) {
    const std::optional<docker::ImageReference> reference = docker::parseImageReference(each);
    const auto given = reference ? byRegistry.find(reference->domain) : byRegistry.end();
    if (given == byRegistry.end()) continue;
    const std::string image = reference->familiar();
    std::set<std::string> replaced = credentialsInUse(site, stacks, name, image);
    replaced.erase(given->second);
    if (replaced.empty()) continue;
    base::HttpCall call = distributionCall(image, given->second);
    const catalog::NodeReply withGiven =
        co_await site.context.nodeClient.call(here, std::move(call));
    if (withGiven.done) continue;
    for (const std::string& auth : replaced) {
      call = distributionCall(image, auth);
      const catalog::NodeReply withStored =
          co_await site.context.nodeClient.call(here, std::move(call));
      if (withStored.done)
        co_return "the stored credentials can read image " + image + ", but yours cannot (" +
            withGiven.why() + "); run \"docker login " + given->first +
            "\", or deploy without --with-registry-auth";
    }
  }
  co_return "";
}

base::Task<> renewCredentials(Site site, Stacks& stacks, std::string name,
                              docker::Variables byRegistry) {
  if (byRegistry.empty()) co_return;
  const std::function<bool(Stack&)> renew = [&byRegistry](Stack& stack) {
    const docker::Variables before = stack.registryAuth;
    for (const auto& [registry, auth] : byRegistry) stack.registryAuth[registry] = auth;
    return stack.registryAuth != before;
  };
  std::vector<std::string> names = previewStacksOf(site.context.store, stacks, name);
  names.insert(names.begin(), name);
  for (const std::string& each : names) {
    const std::string id = stacks.copyOf(each).id;
    if (!id.empty()) co_await stacks.update(id, renew);
    auto byStack = stacks.services(each);
    std::vector<std::string> serviceIds;
    for (const services::Service* service : byStack[each]) serviceIds.push_back(service->id);
    for (const std::string& service : serviceIds)
      co_await site.services.edits.renewAuth(service, byRegistry);
  }
}

}  // namespace apps
