// Role bindings and service accounts.

#include <algorithm>

#include "access/auth/model/subject.h"
#include "access/auth/routes.h"
#include "base/http.h"
#include "base/rfc3339.h"

namespace auth {
namespace {

constexpr std::ptrdiff_t maxAccountsOfEnvironment = 1'000;

api::Member shownBinding(const Directory& directory, const Binding& binding) {
  const Subject& subject = binding.subject;
  return {.id = binding.id,
          .subject = directory.displayName(subject),
          .environment = environmentName(directory, binding.environment),
          .role = std::string(nameOf(binding.role)),
          .createdBy = binding.createdBy,
          .createdAt = base::timeText(binding.created),
          .isPending = !subject.provider.empty() && subject.pinned.empty()};
}

void auditBinding(const Directory& directory, const catalog::ApiRequest& request,
                  const Binding& binding) {
  request.extras.audited["Subject"] = directory.displayName(binding.subject);
  request.extras.audited["Role"] = nameOf(binding.role);
  request.extras.audited["Environment"] = environmentName(directory, binding.environment);
}

std::vector<api::Member> listMembers(const Site& site, const catalog::ApiRequest& request) {
  const auto isListed = listedEnvironments(site, request);
  std::vector<api::Member> all;
  for (const auto& [id, binding] : site.directory().bindings()) {
    if (isListed(binding.environment) && !site.directory().isRemoved(binding))
      all.push_back(shownBinding(site.directory(), binding));
  }
  return all;
}

const Binding& bindingOf(const Site& site, const catalog::ApiRequest& request) {
  const auto found = site.directory().bindings().find(request.object);
  if (found == site.directory().bindings().end() || site.directory().isRemoved(found->second) ||
      !listedEnvironments(site, request)(found->second.environment))
    throw base::ApiError(404, "No such role binding: " + request.object.substr(0, 64));
  auditBinding(site.directory(), request, found->second);
  return found->second;
}

void checkAccountRole(Role role) {
  if (role > Role::member)
    throw base::ApiError(400, "a service account can have the role viewer, operator or member");
}

Binding requestedBinding(const Site& site, const catalog::ApiRequest& request,
                         const api::NewMember& body) {
  Binding binding{"", {}, "", requestedRole(body.role), request.principal.name};
  if (binding.role != Role::admin) {
    binding.environment = site.managedEnvironment(request, body.environment).id;
  } else if (!request.principal.isAdmin()) {
    throw base::ApiError(403, "permission denied: only an admin can give the role admin");
  } else if (!body.environment.empty()) {
    throw base::ApiError(400,
                         "the role admin applies to the whole cluster; leave out the environment");
  }
  base::Result<Subject> subject = parseSubject(site.directory(), body.subject);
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

base::Task<api::AddedMember> addMember(Site& site, const catalog::ApiRequest& request,
                                       const api::NewMember& body) {
  Binding binding = requestedBinding(site, request, body);
  auditBinding(site.directory(), request, binding);
  std::string action = "give a role to " + site.directory().displayName(binding.subject);
  api::AddedMember added;
  std::function<base::Task<>()> work = [&] {
    return replaceBinding(site, request, binding, added.unreachable);
  };
  co_await site.addRights(std::move(action), std::move(work));
  static_cast<api::Member&>(added) = shownBinding(site.directory(), binding);
  const Subject& subject = binding.subject;
  const User* user = subject.provider.empty()
                         ? site.directory().user(subject.pinned)
                         : site.directory().externalUser(subject.provider, subject.pinned);
  if (user && subject.kind == Subject::Kind::user && !binding.environment.empty())
    added.effectiveRole = nameOf(site.directory().roleOf(*user, binding.environment));
  co_return added;
}

api::Account shownAccount(const Directory& directory, const User& account) {
  return {.id = account.id,
          .name = account.name,
          .environment = environmentName(directory, account.accountOf),
          .role = std::string(nameOf(directory.roleOf(account, account.accountOf))),
          .createdAt = base::timeText(account.created)};
}

std::vector<api::Account> listAccounts(const Site& site, const catalog::ApiRequest& request) {
  const auto isListed = listedEnvironments(site, request);
  std::vector<api::Account> all;
  for (const auto& [id, user] : site.directory().users()) {
    if (user.isServiceAccount() && isListed(user.accountOf) && !site.directory().isRemoved(user))
      all.push_back(shownAccount(site.directory(), user));
  }
  return all;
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

base::Task<api::Account> createAccount(Site& site, const catalog::ApiRequest& request,
                                       const api::NewAccount& body) {
  User account{"", body.name};
  if (!isName(account.name)) throw base::ApiError(400, std::string(nameRule));
  account.accountOf = site.managedEnvironment(request, body.environment).id;
  Binding binding{"",
                  {Subject::Kind::user, "", account.name},
                  account.accountOf,
                  requestedRole(body.role),
                  request.principal.name};
  checkAccountRole(binding.role);
  auditBinding(site.directory(), request, binding);
  std::string action = "create service account " + account.name;
  std::function<base::Task<>()> work = [&] { return storeAccount(site, account, binding); };
  co_await site.addRights(std::move(action), std::move(work));
  co_return shownAccount(site.directory(), account);
}

}  // namespace

void addMemberRoutes(Site& site) {
  catalog::ApiRoutes& routes = site.context.routes;
  routes.addClusterWide({"GET", "/drover/access/members?environment", "member.read",
                         catalog::Target::none, "Lists role bindings."},
                        [&site](const auto& request) { return listMembers(site, request); });
  routes.addClusterWide({"GET", "/drover/access/members/{id}", "member.read", catalog::Target::none,
                         "Shows a role binding."},
                        [&site](const auto& request) {
                          return shownBinding(site.directory(), bindingOf(site, request));
                        });
  routes.addClusterWide<api::NewMember>(
      {"POST", "/drover/access/members", "member.create", catalog::Target::none,
       "Gives a subject a role in place of the one that it has.", 0, 201},
      [&site](const auto& request, const auto& body) { return addMember(site, request, body); });
  routes.addClusterWide({"DELETE", "/drover/access/members/{id}", "member.remove",
                         catalog::Target::none, "Revokes a role binding."},
                        [&site](const auto& request) {
                          return revokeFor(site, request, bindingOf(site, request).id, 0);
                        });
  routes.addClusterWide({"GET", "/drover/access/accounts?environment", "account.read",
                         catalog::Target::none, "Lists service accounts."},
                        [&site](const auto& request) { return listAccounts(site, request); });
  routes.addClusterWide({"GET", "/drover/access/accounts/{id}", "account.read",
                         catalog::Target::none, "Shows a service account."},
                        [&site](const auto& request) {
                          return shownAccount(site.directory(), accountOf(site, request));
                        });
  routes.addClusterWide<api::NewAccount>(
      {"POST", "/drover/access/accounts", "account.create", catalog::Target::none,
       "Creates a service account.", 0, 201},
      [&site](const auto& request, const auto& body) {
        return createAccount(site, request, body);
      });
  routes.addClusterWide(
      {"DELETE", "/drover/access/accounts/{id}", "account.remove", catalog::Target::none,
       "Removes a service account, and revokes its credentials."},
      [&site](const auto& request) {
        return revokeFor(site, request, accountOf(site, request).id, 0);
      });
}

}  // namespace auth
