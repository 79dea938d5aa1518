#pragma once

// The routes below /drover/access/, except those of signin/. `site` must outlive the routes.

#include <cstdint>
#include <string>

#include "access/auth/site.h"

namespace auth {

void addUserRoutes(Site& site);
void addEnvironmentRoutes(Site& site);
void addMemberRoutes(Site& site);  // role bindings and service accounts
void addCredentialRoutes(Site& site);
void addRegistryRoutes(Site& site);

// The response of GET /drover/access/whoami.
api::Identity whoami(const Site& site, const Credential& credential,
                     const catalog::Principal& principal);

// Revokes `target` in the name of the caller.
base::Task<api::Revocation> revokeFor(Site& site, const catalog::ApiRequest& request,
                                      std::string target, int64_t expires);

// Takes a role that a request's type has checked.
Role requestedRole(const std::string& name);

// Returns the version of the stored object, or 0 if there is none.
uint64_t versionOf(const Site& site, const std::string& key);
// Throws base::ApiError (409) if the request has the parameter `version` with another value.
void checkVersion(const Site& site, const catalog::ApiRequest& request, const std::string& key);

// Returns whether a list for this request includes the objects of the environment with this ID.
std::function<bool(const std::string& environment)> listedEnvironments(
    const Site& site, const catalog::ApiRequest& request);
// Returns an empty string for the empty ID.
std::string environmentName(const Directory& directory, const std::string& id);

}  // namespace auth
