// The registry credentials of each environment. No route returns a password.

#include <algorithm>
#include <cctype>

#include "access/auth/routes.h"
#include "base/rfc3339.h"
#include "base/wall_clock.h"

namespace auth {
namespace {

constexpr size_t maxRegistriesOfEnvironment = 100;
constexpr size_t maxRegistrySecret = size_t{16} * 1024;  // bytes; it has to fit into a header

// Accepts what `docker login` does, and returns the host as image names have it.
std::string registryHost(std::string host) {
  std::ranges::transform(host, host.begin(),
                         [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  for (const std::string_view scheme : {"https://", "http://"}) {
    if (host.starts_with(scheme)) host.erase(0, scheme.size());
  }
  for (const std::string_view path : {"/", "/v1", "/v2"}) {
    if (host.ends_with(path)) host.erase(host.size() - path.size());
  }
  if (host == "index.docker.io" || host == "registry-1.docker.io") return "docker.io";
  if (host.empty() || host.size() > 255 ||
      host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-:[]") != host.npos)
    throw base::ApiError(400,
                         "Host must be a registry's host name with an optional port, such as "
                         "registry.example.com:5000");
  return host;
}

api::Registry shownRegistry(const Site& site, const Registry& registry) {
  return {.id = registry.id,
          .environment = environmentName(site.directory(), registry.environment),
          .host = registry.host,
          .username = registry.username,
          .createdAt = base::timeText(registry.created)};
}

bool isLiveRegistry(const Directory& directory, const Registry& registry) {
  return !directory.isRevoked(registry.id) && directory.environment(registry.environment);
}

std::vector<api::Registry> listRegistries(const Site& site, const catalog::ApiRequest& request) {
  const auto isListed = listedEnvironments(site, request);
  std::vector<api::Registry> all;
  for (const auto& [id, registry] : site.directory().registries()) {
    if (isListed(registry.environment) && isLiveRegistry(site.directory(), registry))
      all.push_back(shownRegistry(site, registry));
  }
  return all;
}

// By ID, or by host in the request's environment.
const Registry& registryOf(const Site& site, const catalog::ApiRequest& request) {
  const auto isListed = listedEnvironments(site, request);
  const std::string& own = site.managedEnvironment(request, request.query.value("environment")).id;
  for (const auto& [id, registry] : site.directory().registries()) {
    const bool matches = id == request.object
                             ? isListed(registry.environment)
                             : registry.host == request.object && registry.environment == own;
    if (!matches || !isLiveRegistry(site.directory(), registry)) continue;
    request.extras.audited["Host"] = registry.host;
    request.extras.audited["Environment"] = environmentName(site.directory(), registry.environment);
    return registry;
  }
  throw base::ApiError(404, "No such registry: " + request.object.substr(0, 255));
}

base::Task<> replaceRegistry(Site& site, const catalog::ApiRequest& request,
                             const Registry& registry) {
  std::vector<std::string> replaced;
  size_t others = 0;
  for (const auto& [id, each] : site.directory().registries()) {
    if (each.environment != registry.environment || site.directory().isRevoked(id)) continue;
    if (each.host == registry.host) replaced.push_back(id);
    others += each.host != registry.host;
  }
  if (others >= maxRegistriesOfEnvironment)
    throw base::ApiError(400, "the environment has reached its limit of " +
                                  std::to_string(maxRegistriesOfEnvironment) + " registries");
  co_await site.store.create(registryKind, registry.id, registry, catalog::Wait::allNodes,
                             registry.host);
  for (const std::string& id : replaced) co_await site.revoke(id, request.principal, 0);
}

base::Task<api::Registry> addRegistry(Site& site, const catalog::ApiRequest& request,
                                      const api::NewRegistry& body) {
  const Registry registry{
      catalog::randomId(),     site.managedEnvironment(request, body.environment).id,
      registryHost(body.host), body.username,
      body.password,           base::unixTime()};
  if (registry.username.size() + registry.password.size() > maxRegistrySecret)
    throw base::ApiError(400, "the user name and the password are longer than 16 KiB");
  request.extras.audited["Host"] = registry.host;
  request.extras.audited["Environment"] = environmentName(site.directory(), registry.environment);
  std::string action = "add registry " + registry.host;
  std::function<base::Task<>()> work = [&] { return replaceRegistry(site, request, registry); };
  co_await site.addRights(std::move(action), std::move(work));
  co_return shownRegistry(site, registry);
}

}  // namespace

void addRegistryRoutes(Site& site) {
  catalog::ApiRoutes& routes = site.context.routes;
  routes.addClusterWide(
      {"GET", "/drover/access/registries?environment", "registry-credential.read",
       catalog::Target::none, "Lists registry credentials, without their passwords."},
      [&site](const auto& request) { return listRegistries(site, request); });
  routes.addClusterWide(
      {"GET", "/drover/access/registries/{id}?environment", "registry-credential.read",
       catalog::Target::none, "Shows a registry credential, by ID or host."},
      [&site](const auto& request) { return shownRegistry(site, registryOf(site, request)); });
  routes.addClusterWide<api::NewRegistry>(
      {"POST", "/drover/access/registries", "registry-credential.create", catalog::Target::none,
       "Stores the credential for pulls from a registry.", 0, 201},
      [&site](const auto& request, const auto& body) { return addRegistry(site, request, body); });
  routes.addClusterWide(
      {"DELETE", "/drover/access/registries/{id}?environment", "registry-credential.remove",
       catalog::Target::none, "Removes a registry credential."},
      [&site](const auto& request) {
        return revokeFor(site, request, registryOf(site, request).id, 0);
      });
}

}  // namespace auth
