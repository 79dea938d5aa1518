// Stored certificates and tokens, and the revocation of any credential.

#include <algorithm>
#include <cctype>

#include "access/auth/model/grants.h"
#include "access/auth/routes.h"
#include "base/digest.h"
#include "base/duration.h"
#include "base/rfc3339.h"
#include "base/wall_clock.h"

namespace auth {
namespace {

constexpr std::chrono::days longestCredential(366);
constexpr std::ptrdiff_t maxCredentialsOfUser = 200;
// For a certificate that is not stored: none that a CA of ours has signed lasts longer.
constexpr int64_t longestCertificate = std::chrono::seconds(cluster::authorityLife).count();

bool mayManage(const Site& site, const catalog::Principal& caller,
               const IssuedCredential& credential) {
  const User* holder = site.directory().user(credential.user);
  if (caller.isAdmin()) return true;
  if (credential.environment != caller.environment) return false;
  return caller.role >= Role::owner || (holder && holder->id == caller.user);
}

api::Credential shownCredential(const Directory& directory, const IssuedCredential& credential) {
  const User* holder = directory.user(credential.user);
  return {.id = credential.id,
          .environment = environmentName(directory, credential.environment),
          .expires = base::timeText(credential.expires),
          .kind = credential.tokenHash.empty() ? "certificate" : "token",
          .user = holder ? directory.displayName(*holder) : credential.user,
          .createdBy = credential.createdBy,
          .createdAt = base::timeText(credential.created)};
}

std::vector<const IssuedCredential*> visibleCredentials(const Site& site,
                                                        const catalog::ApiRequest& request) {
  const auto isListed = listedEnvironments(site, request);
  std::vector<const IssuedCredential*> found;
  for (const auto& [id, credential] : site.directory().credentials()) {
    if (site.directory().isLive(credential, base::unixTime()) && isListed(credential.environment) &&
        mayManage(site, request.principal, credential))
      found.push_back(&credential);
  }
  return found;
}

std::vector<api::Credential> listCredentials(const Site& site, const catalog::ApiRequest& request) {
  std::vector<api::Credential> all;
  for (const IssuedCredential* each : visibleCredentials(site, request))
    all.push_back(shownCredential(site.directory(), *each));
  return all;
}

std::string inCase(std::string text, int (*convert)(int)) {
  std::ranges::transform(text, text.begin(),
                         [convert](unsigned char c) { return static_cast<char>(convert(c)); });
  return text;
}

// By its ID or a prefix of it. Returns nullptr if the caller can see no such credential.
const IssuedCredential* storedCredential(const Site& site, const catalog::ApiRequest& request) {
  std::vector<const IssuedCredential*> found = visibleCredentials(site, request);
  std::erase_if(found, [prefix = inCase(request.object, ::toupper)](const auto* each) {
    return !each->id.starts_with(prefix);
  });
  if (found.size() > 1)
    throw base::ApiError(400, "credential " + request.object + " is ambiguous; use more of its ID");
  return found.empty() ? nullptr : found.front();
}

[[noreturn]] void throwNoCredential(const catalog::ApiRequest& request) {
  throw base::ApiError(404, "No such credential: " + request.object.substr(0, 64) +
                                "; see \"docker drover credential ls\", or give the whole ID from "
                                "the audit log for a sign-in");
}

api::Credential inspectCredential(const Site& site, const catalog::ApiRequest& request) {
  const IssuedCredential* credential = storedCredential(site, request);
  if (!credential) throwNoCredential(request);
  return shownCredential(site.directory(), *credential);
}

base::Task<api::Revocation> revokeCredential(Site& site, const catalog::ApiRequest& request) {
  if (const IssuedCredential* stored = storedCredential(site, request)) {
    request.extras.audited["TargetID"] = stored->id;
    request.extras.audited["Environment"] = environmentName(site.directory(), stored->environment);
    return revokeFor(site, request, stored->id, stored->expires);
  }
  const std::string& given = request.object;
  const bool isFingerprint = given.size() == 64 && std::ranges::all_of(given, [](unsigned char c) {
                               return std::isxdigit(c);
                             });
  const std::string id = inCase(given, isFingerprint ? ::tolower : ::toupper);
  if (!isFingerprint && !isCredentialId(id)) throwNoCredential(request);
  if (id == request.principal.credential && !request.principal.user.empty())
    return revokeFor(site, request, id, request.credentialExpires);
  if (!request.principal.isAdmin()) throwNoCredential(request);
  return revokeFor(site, request, id, base::unixTime() + longestCertificate);
}

const User& holderFor(const Site& site, const catalog::Principal& caller,
                      const api::NewCredential& body) {
  const std::string user = body.user, account = body.account;
  if (!user.empty() && !account.empty())
    throw base::ApiError(400, "name either a user or a service account");
  if (user.empty() && account.empty() && caller.user.empty())
    throw base::ApiError(400, "name the user or the service account that the credential is for");
  const std::string& name = !user.empty() ? user : !account.empty() ? account : caller.user;
  const User* holder = site.directory().findUser(name);
  const bool isOwn = holder && holder->id == caller.user && !holder->isServiceAccount();
  const bool isOwned =
      holder && holder->accountOf == caller.environment && caller.role >= Role::owner;
  if (!caller.isAdmin() && !isOwn && !isOwned)
    throw base::ApiError(
        403,
        "permission denied: only an admin issues credentials for other users, and only an "
        "owner for the service accounts of an environment");
  if (!holder || (!account.empty() && !holder->isServiceAccount()))
    throw base::ApiError(404, (account.empty() ? "No such user: " : "No such service account: ") +
                                  name.substr(0, 128));
  if (site.directory().isDisabled(*holder))
    throw base::ApiError(409, "the user " + holder->name + " is disabled");
  return *holder;
}

// Only a sign-in tells the groups of an OIDC or GitHub user. A directory is asked regularly.
bool restsOnUncheckedGroups(const Directory& directory, const User& holder,
                            const std::string& environment) {
  const Provider* provider = directory.provider(holder.provider);
  if (!provider || provider->type == "ldap") return false;
  User alone = holder;
  alone.groups.clear();
  const Role withoutGroups = directory.roleOf(alone, environment);
  return withoutGroups < directory.roleOf(holder, environment);
}

int64_t requestedExpiry(const catalog::ApiRequest& request, const api::NewCredential& body,
                        const User& holder, bool restsOnGroups) {
  const std::string& given = body.validFor;
  const std::optional<base::milliseconds> life =
      base::parseLongDuration(given.empty() ? "90d" : given);
  if (!life || *life < std::chrono::seconds(1) || *life > longestCredential)
    throw base::ApiError(400, "ValidFor must be a duration from 1s to 366d, such as \"90d\"");
  const int64_t expires = base::unixTime() + std::chrono::ceil<std::chrono::seconds>(*life).count();
  // Otherwise a sign-in would let a user stay after the provider has stopped admitting that user.
  if (holder.id == request.principal.user && (restsOnGroups || !request.principal.isAdmin()))
    return std::min(expires, request.credentialExpires);
  return restsOnGroups ? std::min(expires, base::unixTime() + signInLifetime) : expires;
}

base::Task<> storeCredential(Site& site, const IssuedCredential& credential) {
  const auto count = std::ranges::count_if(site.directory().credentials(), [&](const auto& each) {
    return each.second.user == credential.user;
  });
  if (count >= maxCredentialsOfUser)
    throw base::ApiError(400, "a user can have " + std::to_string(maxCredentialsOfUser) +
                                  " stored credentials at most; revoke some");
  co_await site.store.create(credentialKind, credential.id, credential, catalog::Wait::allNodes,
                             credential.id);
}

base::Task<api::IssuedCredential> createCredential(Site& site, const catalog::ApiRequest& request,
                                                   const api::NewCredential& body) {
  const Directory& directory = site.directory();
  const User holder = holderFor(site, request.principal, body);
  const std::string& asked = body.environment;
  const Environment environment =
      site.managedEnvironment(request, asked.empty() ? holder.accountOf : asked);
  if (body.isToken == !body.csr.empty())
    throw base::ApiError(400, "the body must have either CSR or Token");
  if (body.isToken && !holder.isServiceAccount())
    throw base::ApiError(
        400,
        "tokens are only for service accounts; create one with \"docker drover account create\"");
  if (directory.roleOf(holder, environment.id) == Role::none)
    throw base::ApiError(409, directory.displayName(holder) + " has no role in " +
                                  environment.name +
                                  "; give one with \"docker drover member add\"");

  IssuedCredential credential{
      newCredentialId(),
      holder.id,
      holder.epoch,
      environment.id,
      "",
      request.principal.name,
      base::unixTime(),
      requestedExpiry(request, body, holder,
                      restsOnUncheckedGroups(directory, holder, environment.id)),
      sponsorsOf(directory, request.principal.name, environment.id)};
  api::IssuedCredential issued;
  if (body.isToken) {
    issued.token = "drv_" + randomHex(32);
    credential.tokenHash = base::sha256(*issued.token);
  } else {
    api::ClientCertificate made =
        site.signCertificate(holder, environment, body.csr, credential.expires);
    credential.id = std::move(made.id);
    issued.certificate = std::move(made.certificate);
    issued.ca = std::move(made.ca);
    issued.host = std::move(made.host);
  }
  static_cast<api::Credential&>(issued) = shownCredential(directory, credential);
  request.extras.audited["Subject"] = "user:" + directory.displayName(holder);
  request.extras.audited["TargetID"] = credential.id;
  request.extras.audited["Environment"] = environment.name;
  std::string action = "create a credential for " + holder.name;
  std::function<base::Task<>()> work = [&] { return storeCredential(site, credential); };
  co_await site.addRights(std::move(action), std::move(work));
  co_return issued;
}

}  // namespace

void addCredentialRoutes(Site& site) {
  catalog::ApiRoutes& routes = site.context.routes;
  routes.addClusterWide(
      {"GET", "/drover/access/credentials?environment", "credential.read", catalog::Target::none,
       "Lists the stored certificates and tokens that the caller can revoke."},
      [&site](const auto& request) { return listCredentials(site, request); });
  routes.addClusterWide({"GET", "/drover/access/credentials/{id}", "credential.read",
                         catalog::Target::none, "Shows a stored credential, without its secret."},
                        [&site](const auto& request) { return inspectCredential(site, request); });
  routes.addClusterWide<api::NewCredential>(
      {"POST", "/drover/access/credentials", "credential.create", catalog::Target::none,
       "Issues a certificate or a token, and returns it once.", 0, 201},
      [&site](const auto& request, const auto& body) {
        return createCredential(site, request, body);
      });
  routes.addClusterWide(
      {"DELETE", "/drover/access/credentials/{id}", "credential.revoke", catalog::Target::none,
       "Revokes a credential by its ID, or an admin certificate by its SHA-256 fingerprint."},
      [&site](const auto& request) { return revokeCredential(site, request); });
}

}  // namespace auth
