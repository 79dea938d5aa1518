#include "access/signin/passwords.h"

#include <algorithm>

#include "access/signin/users.h"

namespace signin {
namespace {

constexpr size_t maxPasswordBody = 16 * 1024;

constexpr const char* passwordsAreOff = "local passwords are turned off (setting local_passwords)";

void requirePasswords(const auth::Site& site) {
  if (!site.settings.localPasswords)
    throw base::ApiError(403, std::string(passwordsAreOff) + "; sign in with a provider");
}

api::LocalUser localUser(const auth::User& user) {
  api::LocalUser shown;
  shown.id = user.id;
  shown.name = user.name;
  return shown;
}

}  // namespace

Passwords::Passwords(auth::Site& site, Program& program, Throttle& throttle,
                     Invitations& invitations)
    : site_(site), program_(program), throttle_(throttle), invitations_(invitations) {
  using Request = const catalog::ApiRequest&;
  catalog::ApiRoutes& routes = site.context.routes;
  routes.addClusterWide<api::NewUser>(
      {"POST", "/drover/access/users", "user.create", catalog::Target::none,
       "Creates a local user, with a password or a link to choose one.", maxPasswordBody, 201},
      [this](Request request, const auto& body) { return createUser(request, body); });
  routes.addClusterWide<api::NewPassword>(
      {"POST", "/drover/access/users/{id}/reset", "user.update", catalog::Target::none,
       "Replaces a user's password, and revokes the user's credentials.", maxPasswordBody},
      [this](Request request, const auto& body) { return reset(request, body); });
  routes.addClusterWide<api::PasswordChange>(
      {"POST", "/drover/access/password", "self.password", catalog::Target::none,
       "Changes the caller's password, and revokes the caller's credentials.", maxPasswordBody},
      [this](Request request, const auto& body) { return change(request, body); });
}

base::Task<std::string> Passwords::hash(const char* field, std::string password,
                                        std::string client) {
  requirePasswords(site_);
  const auto characters =
      std::ranges::count_if(password, [](char c) { return (c & 0xC0) != 0x80; });
  if (characters < 12 || characters > 1024)
    throw base::ApiError(400, std::string(field) + ": a password has 12 to 1,024 characters");
  Call call{"password.hash", std::move(client), {{"Password", std::move(password)}}};
  const rapidjson::Document response = co_await program_.run(std::move(call));
  co_return std::string(base::text(response, "Hash"));
}

base::Task<std::optional<auth::User>> Passwords::verify(std::string name, std::string password,
                                                        std::string client) {
  requirePasswords(site_);
  const Throttle::Attempt attempt("", name, client);
  throttle_.begin(attempt, site_.context.loop.now());
  const auth::User* user = site_.directory().userNamed("", name);
  const std::string stored = user ? user->passwordHash : "";
  Call call{"password.verify", client, {{"Password", std::move(password)}, {"Hash", stored}}};
  const rapidjson::Document response = co_await program_.run(std::move(call));
  user = site_.directory().userNamed("", name);
  const bool isRight = base::isTrue(response, "Matches") && user && user->passwordHash == stored;
  throttle_.end(attempt, isRight, site_.context.loop.now());
  co_return isRight ? std::optional(*user) : std::nullopt;
}

base::Task<api::LocalUser> Passwords::createUser(const catalog::ApiRequest& request,
                                                 const api::NewUser& body) {
  auth::User user{.id = "", .name = body.name};
  checkNewUserName(site_.directory(), user.name);
  request.extras.audited["Subject"] = "user:" + user.name;
  if (body.isAdmin) request.extras.audited["Role"] = "admin";
  if (body.password) user.passwordHash = co_await hash("Password", *body.password, request.client);
  std::function<base::Task<>()> work = [&] { return addUser(user, body.isAdmin, request); };
  co_await site_.addRights("create user " + user.name, std::move(work));

  api::LocalUser created = localUser(user);
  if (!site_.settings.localPasswords) {
    created.warning =
        std::string(passwordsAreOff) + ", so the user needs a credential from an admin";
  } else if (user.passwordHash.empty() && site_.anyWebUrl().empty()) {
    created.warning =
        "no node has the setting web_listen, so the user has no link to choose a password";
  } else if (user.passwordHash.empty()) {
    created.link = co_await invitations_.passwordLink(user, request);
  }
  co_return created;
}

base::Task<> Passwords::addUser(auth::User& user, bool isAdmin,
                                const catalog::ApiRequest& request) {
  if (isAdmin) site_.checkNewBinding("");
  user = co_await site_.createUser(user);
  if (!isAdmin) co_return;
  auth::Binding binding{.id = "",
                        .subject = {.name = user.name, .pinned = user.id},
                        .role = auth::Role::admin,
                        .createdBy = request.principal.name};
  co_await site_.createBinding(std::move(binding));
}

base::Task<api::LocalUser> Passwords::reset(const catalog::ApiRequest& request,
                                            const api::NewPassword& body) {
  requirePasswords(site_);
  const auth::User* found = site_.directory().findUser(request.object);
  if (!found) throw base::ApiError(404, "no such user: " + request.object);
  if (!found->provider.empty() || found->isServiceAccount())
    throw base::ApiError(400, request.object + " is not a local user, and has no password here");
  auth::User user = *found;
  request.extras.audited["Subject"] = "user:" + user.name;
  const bool isDisabled = site_.directory().isDisabled(user);
  std::string newHash;
  if (body.password) {
    newHash = co_await hash("Password", *body.password, request.client);
  } else if (isDisabled) {
    throw base::ApiError(409, "user " + user.name + " is disabled and cannot use a link; give a " +
                                  "password, or enable the user first");
  } else {
    site_.webUrl();  // throws before the password is gone
  }

  api::LocalUser response = localUser(user);
  if (isDisabled) {  // a new epoch would enable the user
    const auto change = [&](std::optional<auth::User>& stored) {
      if (stored) stored->passwordHash = newHash;
      return true;
    };
    co_await site_.store.update(auth::userKind, user.id, change, catalog::Wait::allNodes,
                                user.name);
  } else {
    const auto change = [&](auth::User& stored) { stored.passwordHash = newHash; };
    response.unreachable = co_await renewEpoch(site_, user, change, request.principal);
  }
  if (newHash.empty()) response.link = co_await invitations_.passwordLink(user, request);
  co_return response;
}

base::Task<api::Revocation> Passwords::change(const catalog::ApiRequest& request,
                                              const api::PasswordChange& body) {
  const auth::User* caller = site_.directory().user(request.principal.user);
  if (!caller || caller->passwordHash.empty())
    throw base::ApiError(400,
                         "this credential does not belong to a user with a local password; an "
                         "admin can set one with \"docker drover user reset\"");
  std::optional<auth::User> user = co_await verify(caller->name, body.current, request.client);
  if (!user) throw base::ApiError(403, "Current: the password is wrong");
  const std::string newHash = co_await hash("New", body.next, request.client);
  const auto change = [&](auth::User& stored) { stored.passwordHash = newHash; };
  api::Revocation revocation;
  revocation.unreachable = co_await renewEpoch(site_, *user, change, request.principal);
  co_return revocation;
}

}  // namespace signin
