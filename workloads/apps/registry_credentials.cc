#include "workloads/apps/registry_credentials.h"

#include "workloads/apps/preview_checks.h"

namespace apps {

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
