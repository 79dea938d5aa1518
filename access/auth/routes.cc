#include "access/auth/routes.h"

namespace auth {

base::Task<api::Revocation> revokeFor(Site& site, const catalog::ApiRequest& request,
                                      std::string target, int64_t expires) {
  api::Revocation revocation;
  revocation.unreachable = co_await site.revoke(std::move(target), request.principal, expires);
  co_return revocation;
}

Role requestedRole(const std::string& name) {
  return parseRole(name).value_or(Role::none);
}

uint64_t versionOf(const Site& site, const std::string& key) {
  const cluster::ObjectVersion* stored = site.context.agent.findObject(key);
  return stored ? stored->index : 0;
}

void checkVersion(const Site& site, const catalog::ApiRequest& request, const std::string& key) {
  if (request.query.has("version") &&
      request.query.value("version") != std::to_string(versionOf(site, key)))
    throw base::ApiError(409, "the object has changed since it was read; read it again");
}

std::function<bool(const std::string&)> listedEnvironments(const Site& site,
                                                           const catalog::ApiRequest& request) {
  const std::string asked = request.query.value("environment");
  if (asked.empty() && request.principal.isAdmin()) return [](const std::string&) { return true; };
  return [id = site.managedEnvironment(request, asked).id](const std::string& each) {
    return each == id;
  };
}

std::string environmentName(const Directory& directory, const std::string& id) {
  const auto found = directory.environments().find(id);
  return found == directory.environments().end() ? id : found->second.name;
}

}  // namespace auth
