// The registry credentials of each environment. No route returns a password.

#include <algorithm>
#include <cctype>

#include "access/auth/request_body.h"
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

void writeRegistry(base::JsonWriter& json, const Directory& directory, const Registry& registry) {
  json.object()
      .member("ID", registry.id)
      .member("Environment", environmentName(directory, registry.environment));
  json.member("Host", registry.host).member("Username", registry.username);
  json.member("CreatedAt", base::timeText(registry.created)).endObject();
}

std::string registryJson(const Site& site, const Registry& registry) {
  base::JsonWriter json;
  writeRegistry(json, site.directory(), registry);
  return json.text() + "\n";
}

bool isLiveRegistry(const Directory& directory, const Registry& registry) {
  return !directory.isRevoked(registry.id) && directory.environment(registry.environment);
}

std::string listRegistries(const Site& site, const catalog::ApiRequest& request) {
  const auto isListed = listedEnvironments(site, request);
  base::JsonWriter json;
  json.list();
  for (const auto& [id, registry] : site.directory().registries()) {
    if (isListed(registry.environment) && isLiveRegistry(site.directory(), registry))
      writeRegistry(json, site.directory(), registry);
  }
  return json.endList().text() + "\n";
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

base::Task<std::string> addRegistry(Site& site, const catalog::ApiRequest& request) {
  const RequestBody body(request.body, {"Environment", "Host", "Username", "Password"});
  const Registry registry{catalog::randomId(),
                          site.managedEnvironment(request, body.text("Environment")).id,
                          registryHost(body.requiredText("Host")),
                          body.requiredText("Username"),
                          body.requiredText("Password"),
                          base::unixTime()};
  if (registry.username.size() + registry.password.size() > maxRegistrySecret)
    throw base::ApiError(400, "the user name and the password are longer than 16 KiB");
  request.extras.audited["Host"] = registry.host;
  request.extras.audited["Environment"] = environmentName(site.directory(), registry.environment);
  std::string action = "add registry " + registry.host;
  std::function<base::Task<>()> work = [&] { return replaceRegistry(site, request, registry); };
  co_await site.addRights(std::move(action), std::move(work));
  co_return registryJson(site, registry);
}

}  // namespace

void addRegistryRoutes(Site& site) {
  catalog::ApiRoutes& routes = site.context.routes;
  routes.addClusterWide(
      {"GET", "/drover/access/registries", "registry-credential.read",
       "Lists registry credentials, without their passwords. Query: `environment`."},
      [&site](const auto& request) { return listRegistries(site, request); });
  routes.addClusterWide(
      {"GET", "/drover/access/registries/{id}", "registry-credential.read",
       "Shows a registry credential, by ID or host."},
      [&site](const auto& request) { return registryJson(site, registryOf(site, request)); });
  routes.addClusterWide({"POST", "/drover/access/registries", "registry-credential.create",
                         "Stores the credential for pulls from a registry. Body: `Environment`, "
                         "`Host`, `Username`, `Password`.",
                         maxRequestBody, 201},
                        [&site](const auto& request) { return addRegistry(site, request); });
  routes.addClusterWide({"DELETE", "/drover/access/registries/{id}", "registry-credential.remove",
                         "Removes a registry credential."},
                        [&site](const auto& request) {
                          return revokeFor(site, request, registryOf(site, request).id, 0);
                        });
}

}  // namespace auth
