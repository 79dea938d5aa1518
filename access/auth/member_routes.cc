// Role bindings and service accounts.

#include <algorithm>

#include "access/auth/model/subject.h"
#include "access/auth/request_body.h"
#include "access/auth/routes.h"
#include "base/http.h"
#include "base/rfc3339.h"

namespace auth {
namespace {

constexpr std::ptrdiff_t maxAccountsOfEnvironment = 1'000;

void writeBinding(base::JsonWriter& json, const Directory& directory, const Binding& binding) {
  const Subject& subject = binding.subject;
  json.member("ID", binding.id).member("Subject", directory.displayName(subject));
  json.member("Environment", environmentName(directory, binding.environment))
      .member("Role", nameOf(binding.role));
  json.member("Pending", !subject.provider.empty() && subject.pinned.empty());
  json.member("CreatedBy", binding.createdBy).member("CreatedAt", base::timeText(binding.created));
}

void auditBinding(const Directory& directory, const catalog::ApiRequest& request,
                  const Binding& binding) {
  request.extras.audited["Subject"] = directory.displayName(binding.subject);
  request.extras.audited["Role"] = nameOf(binding.role);
  request.extras.audited["Environment"] = environmentName(directory, binding.environment);
}

std::string listMembers(const Site& site, const catalog::ApiRequest& request) {
  const auto isListed = listedEnvironments(site, request);
  base::JsonWriter json;
  json.list();
  for (const auto& [id, binding] : site.directory().bindings()) {
    if (isListed(binding.environment) && !site.directory().isRemoved(binding)) {
      writeBinding(json.object(), site.directory(), binding);
      json.endObject();
    }
  }
  return json.endList().text() + "\n";
}

const Binding& bindingOf(const Site& site, const catalog::ApiRequest& request) {
  const auto found = site.directory().bindings().find(request.object);
  if (found == site.directory().bindings().end() || site.directory().isRemoved(found->second) ||
      !listedEnvironments(site, request)(found->second.environment))
    throw base::ApiError(404, "No such role binding: " + request.object.substr(0, 64));
  auditBinding(site.directory(), request, found->second);
  return found->second;
}

std::string bindingJson(const Site& site, const Binding& binding) {
  base::JsonWriter json;
  writeBinding(json.object(), site.directory(), binding);
  return json.endObject().text() + "\n";
}

void checkAccountRole(Role role) {
  if (role > Role::member)
    throw base::ApiError(400, "a service account can have the role viewer, operator or member");
}

Binding requestedBinding(const Site& site, const catalog::ApiRequest& request) {
  const RequestBody body(request.body, {"Subject", "Environment", "Role"});
  Binding binding{"", {}, "", body.role(), request.principal.name};
  if (binding.role != Role::admin) {
    binding.environment = site.managedEnvironment(request, body.text("Environment")).id;
  } else if (!request.principal.isAdmin()) {
    throw base::ApiError(403, "permission denied: only an admin can give the role admin");
  } else if (!body.text("Environment").empty()) {
    throw base::ApiError(400,
                         "the role admin applies to the whole cluster; leave out the environment");
  }
  base::Result<Subject> subject = parseSubject(site.directory(), body.requiredText("Subject"));
  subject.status().throwIfFailed();
  binding.subject = std::move(subject.value());
  const User* user =
      binding.subject.provider.empty() ? site.directory().user(binding.subject.pinned) : nullptr;
  if (user && user->isServiceAccount()) {
    checkAccountRole(binding.role);
    if (user->accountOf != binding.environment)
      throw base::ApiError(400,
                           "the service account " + user->name + " belongs to another environment");
  }
  return binding;
}

base::Task<> replaceBinding(Site& site, const catalog::ApiRequest& request, Binding& binding,
                            std::vector<std::string>& unreachable) {
  Subject pending = binding.subject;
  pending.pinned.clear();
  std::set<std::string> replaced;
  for (const Subject* subject : {&binding.subject, &pending}) {
    for (const Binding* each : site.directory().bindingsOf(*subject)) {
      if (each->environment == binding.environment) replaced.insert(each->id);
    }
  }
  // The ID behind a name is unknown once its last user is gone, but a binding is still pinned to
  // it.
  const Directory& directory = site.directory();
  const std::string name = directory.displayName(binding.subject);
  const Provider* provider = directory.provider(binding.subject.provider);
  for (const auto& [id, each] : directory.bindings()) {
    if (!provider || !binding.subject.pinned.empty()) break;
    const std::string other = directory.displayName(each.subject);
    const bool isSame =
        provider->type == "oidc" ? other == name : base::equalsIgnoreCase(other, name);
    if (isSame && each.environment == binding.environment && !directory.isRemoved(each))
      replaced.insert(id);
  }
  // An owner who confirms or lowers a role has granted nothing. An admin adopts it.
  for (const std::string& id : replaced) {
    const Binding& former = directory.bindings().at(id);
    if (request.principal.isAdmin() || former.role < binding.role) continue;
    binding.createdBy = former.createdBy;
    binding.sponsors = former.sponsors;
  }
  binding = co_await site.createBinding(binding);
  for (const std::string& id : replaced)
    unreachable = co_await site.revoke(id, request.principal, 0);
}

base::Task<std::string> addMember(Site& site, const catalog::ApiRequest& request) {
  Binding binding = requestedBinding(site, request);
  auditBinding(site.directory(), request, binding);
  std::string action = "give a role to " + site.directory().displayName(binding.subject);
  std::vector<std::string> unreachable;
  std::function<base::Task<>()> work = [&] {
    return replaceBinding(site, request, binding, unreachable);
  };
  co_await site.addRights(std::move(action), std::move(work));
  base::JsonWriter json;
  writeBinding(json.object(), site.directory(), binding);
  const Subject& subject = binding.subject;
  const User* user = subject.provider.empty()
                         ? site.directory().user(subject.pinned)
                         : site.directory().externalUser(subject.provider, subject.pinned);
  if (user && subject.kind == Subject::Kind::user && !binding.environment.empty())
    json.member("EffectiveRole", nameOf(site.directory().roleOf(*user, binding.environment)));
  co_return json.members("Unreachable", unreachable).endObject().text() + "\n";
}

void writeAccount(base::JsonWriter& json, const Directory& directory, const User& account) {
  json.object().member("ID", account.id).member("Name", account.name);
  json.member("Environment", environmentName(directory, account.accountOf));
  json.member("Role", nameOf(directory.roleOf(account, account.accountOf)));
  json.member("CreatedAt", base::timeText(account.created)).endObject();
}

std::string accountJson(const Site& site, const User& account) {
  base::JsonWriter json;
  writeAccount(json, site.directory(), account);
  return json.text() + "\n";
}

std::string listAccounts(const Site& site, const catalog::ApiRequest& request) {
  const auto isListed = listedEnvironments(site, request);
  base::JsonWriter json;
  json.list();
  for (const auto& [id, user] : site.directory().users()) {
    if (user.isServiceAccount() && isListed(user.accountOf) && !site.directory().isRemoved(user))
      writeAccount(json, site.directory(), user);
  }
  return json.endList().text() + "\n";
}

const User& accountOf(const Site& site, const catalog::ApiRequest& request) {
  const User* account = site.directory().findUser(request.object);
  if (!account || !account->isServiceAccount() ||
      !listedEnvironments(site, request)(account->accountOf))
    throw base::ApiError(404, "No such service account: " + request.object.substr(0, 64));
  request.extras.audited["Subject"] = "user:" + account->name;
  request.extras.audited["Environment"] = environmentName(site.directory(), account->accountOf);
  return *account;
}

base::Task<> storeAccount(Site& site, User& account, Binding& binding) {
  site.checkNewBinding(binding.environment);
  const auto count = std::ranges::count_if(site.directory().users(), [&](const auto& each) {
    return each.second.accountOf == account.accountOf;
  });
  if (count >= maxAccountsOfEnvironment)
    throw base::ApiError(400, "the environment has reached its limit of " +
                                  std::to_string(maxAccountsOfEnvironment) + " service accounts");
  account = co_await site.createUser(account);
  binding.subject.pinned = account.id;
  co_await site.createBinding(binding);
}

base::Task<std::string> createAccount(Site& site, const catalog::ApiRequest& request) {
  const RequestBody body(request.body, {"Name", "Environment", "Role"});
  User account{"", body.requiredText("Name")};
  if (!isName(account.name)) throw base::ApiError(400, std::string(nameRule));
  account.accountOf = site.managedEnvironment(request, body.text("Environment")).id;
  Binding binding{"",
                  {Subject::Kind::user, "", account.name},
                  account.accountOf,
                  body.role(),
                  request.principal.name};
  checkAccountRole(binding.role);
  auditBinding(site.directory(), request, binding);
  std::string action = "create service account " + account.name;
  std::function<base::Task<>()> work = [&] { return storeAccount(site, account, binding); };
  co_await site.addRights(std::move(action), std::move(work));
  co_return accountJson(site, account);
}

}  // namespace

void addMemberRoutes(Site& site) {
  catalog::ApiRoutes& routes = site.context.routes;
  routes.addClusterWide({"GET", "/drover/access/members", "member.read",
                         "Lists role bindings. Query: `environment`."},
                        [&site](const auto& request) { return listMembers(site, request); });
  routes.addClusterWide(
      {"GET", "/drover/access/members/{id}", "member.read", "Shows a role binding."},
      [&site](const auto& request) { return bindingJson(site, bindingOf(site, request)); });
  routes.addClusterWide({"POST", "/drover/access/members", "member.create",
                         "Gives a subject a role in place of the one that it has. Body: `Subject`, "
                         "`Environment`, `Role`.",
                         maxRequestBody, 201},
                        [&site](const auto& request) { return addMember(site, request); });
  routes.addClusterWide(
      {"DELETE", "/drover/access/members/{id}", "member.remove", "Revokes a role binding."},
      [&site](const auto& request) {
        return revokeFor(site, request, bindingOf(site, request).id, 0);
      });
  routes.addClusterWide({"GET", "/drover/access/accounts", "account.read",
                         "Lists service accounts. Query: `environment`."},
                        [&site](const auto& request) { return listAccounts(site, request); });
  routes.addClusterWide(
      {"GET", "/drover/access/accounts/{id}", "account.read", "Shows a service account."},
      [&site](const auto& request) { return accountJson(site, accountOf(site, request)); });
  routes.addClusterWide(
      {"POST", "/drover/access/accounts", "account.create",
       "Creates a service account. Body: `Name`, `Environment`, `Role`.", maxRequestBody, 201},
      [&site](const auto& request) { return createAccount(site, request); });
  routes.addClusterWide({"DELETE", "/drover/access/accounts/{id}", "account.remove",
                         "Removes a service account, and revokes its credentials."},
                        [&site](const auto& request) {
                          return revokeFor(site, request, accountOf(site, request).id, 0);
                        });
}

}  // namespace auth
