#include "access/signin/login.h"

#include "access/signin/users.h"
#include "base/rfc3339.h"
#include "base/text.h"
#include "base/wall_clock.h"

namespace signin {
namespace {

constexpr size_t maxLoginBody = 32 * 1024;
// A directory refuses an unknown name sooner than a wrong password.
constexpr base::milliseconds ldapRefusalTime(1000);

[[noreturn]] void refusePassword() {
  throw base::ApiError(403, "the user name or the password is wrong");
}

}  // namespace

Login::Login(Deps deps) : deps_(deps) {
  using Request = const catalog::ApiRequest&;
  catalog::ApiRoutes& routes = deps.site.context.routes;
  constexpr auto none = catalog::Target::none;
  routes.addClusterWide({"GET", "/drover/login", "login.read", none, "Lists the ways to sign in."},
                        [this](Request) { return listProviders(); });
  routes.addClusterWide<api::OAuthStart>(
      {"POST", "/drover/login/start", "login.start", none,
       "Starts a sign-in with OpenID Connect or GitHub.", maxLoginBody},
      [this](Request request, const auto& body) {
        return startOAuth(deps_.site, deps_.program, request, body);
      });
  routes.addClusterWide({.method = "GET",
                         .pattern = callbackPath,
                         .action = "login.start",
                         .target = none,
                         .help = "Passes a provider's response to the client that is signing in.",
                         .responseMedia = "text/plain; charset=utf-8"},
                        [this](Request request) { return relayCallback(deps_.site, request); });
  addWay("/drover/login/password", "Signs in with a local or an LDAP password.",
         &Login::withPassword);
  addWay("/drover/login/finish", "Signs in with the code from the callback.", &Login::withCode);
  addWay("/drover/login/invitation", "Shows an invitation, or accepts it with a new password.",
         &Login::withInvitation);
}

template <class Body>
void Login::addWay(const char* path, std::string_view help,
                   base::Task<api::SignedIn> (Login::*way)(Attempt&, const Body&)) {
  deps_.site.context.routes.addClusterWide<Body>(
      {"POST", path, "login.finish", catalog::Target::none, help, maxLoginBody},
      [this, path, way](const catalog::ApiRequest& request, const Body& body) {
        return audited(request, path, [this, way, &body](Attempt& attempt) {
          return (this->*way)(attempt, body);
        });
      });
}

api::SignInOptions Login::listProviders() const {
  std::map<std::string, std::string> types;
  for (const auto& [id, each] : directory_.providers()) {
    if (!directory_.isRevoked(id)) types.emplace(each.name, each.type);
  }
  api::SignInOptions options{{}, caHashOf(deps_.site)};
  if (deps_.site.settings.localPasswords) options.providers.push_back({"local", "local"});
  for (const auto& [name, type] : types) options.providers.push_back({name, type});
  return options;
}

base::Task<api::SignedIn> Login::audited(const catalog::ApiRequest& request, const char* route,
                                         Way way) {
  const base::Loop& loop = deps_.site.context.loop;
  const base::Time began = loop.now();
  Attempt attempt{request,
                  {.request = auth::randomHex(8),
                   .client = request.client,
                   .route = std::string("POST ") + route,
                   .action = "login.finish"}};
  const auto write = [&](audit::Entry::Decision decision, int status, std::string reason) {
    attempt.entry.decision = decision;
    attempt.entry.status = status;
    attempt.entry.reason = std::move(reason);
    attempt.entry.durationMs = (loop.now() - began).count();
    if (deps_.audit.isEnabled()) deps_.audit.write(attempt.entry);
  };
  try {
    base::Task<api::SignedIn> work = way(attempt);
    api::SignedIn response = co_await work;
    if (!attempt.entry.user.empty()) write(audit::Entry::Decision::finished, 200, "");
    co_return response;
  } catch (const base::ApiError& error) {
    // These messages can quote what the client has typed.
    const bool isMalformed = error.status() == 400 || error.status() == 409;
    write(audit::Entry::Decision::denied, error.status(),
          isMalformed             ? "the request is invalid"
          : error.status() == 429 ? "too many attempts"
                                  : error.what());
    throw;
  }
}

base::Task<api::SignedIn> Login::withPassword(Attempt& attempt, const api::PasswordSignIn& body) {
  std::optional<Invitation> invitation = invitationIn(body);
  const std::string& providerName = body.provider;
  std::optional<auth::User> user;
  if (providerName.empty() || providerName == "local") {
    const std::string name = base::lowered(base::trimmed(body.user));
    if (directory_.userNamed("", name)) attempt.entry.user = name;
    user = co_await deps_.passwords.verify(name, body.password, attempt.request.client);
    if (!user) refusePassword();
  } else {
    const auth::Provider* provider = directory_.provider(providerName);
    if (!provider || provider->type != "ldap")
      throw base::ApiError(400, "Provider: must be local or name a provider of the type ldap");
    ProvedIdentity proved = co_await bind(attempt, *provider, body);
    user = co_await admit(attempt, std::move(proved), invitation.has_value());
  }
  co_return co_await complete(attempt, body, std::move(*user), std::move(invitation));
}

base::Task<ProvedIdentity> Login::bind(Attempt& attempt, auth::Provider provider,
                                       const api::PasswordSignIn& body) {
  base::Loop& loop = deps_.site.context.loop;
  const base::Time earliestRefusal = loop.now() + ldapRefusalTime;
  const std::string name(base::trimmed(body.user));
  attempt.entry.details["Provider"] = provider.name;
  if (const auth::User* known = directory_.userNamed(provider.id, name))
    attempt.entry.user = directory_.displayName(*known);
  const Throttle::Attempt guess(provider.id, name, attempt.request.client);
  deps_.throttle.begin(guess, loop.now());
  Call call{"ldap.signin",
            attempt.request.client,
            {{"User", name}, {"Password", body.password}},
            provider};
  const rapidjson::Document response = co_await deps_.program.run(std::move(call));
  const bool isRefused = base::member(response, "Refused") != nullptr;
  deps_.throttle.end(guess, !isRefused, loop.now());
  if (isRefused) {
    attempt.entry.details["Cause"] = base::text(response, "Refused");
    if (loop.now() < earliestRefusal) co_await base::sleepFor(loop, earliestRefusal - loop.now());
    refusePassword();
  }
  ProvedIdentity proved{std::move(provider), readIdentity(response)};
  co_return proved;
}

base::Task<api::SignedIn> Login::withCode(Attempt& attempt, const api::CodeSignIn& body) {
  std::optional<Invitation> invitation = invitationIn(body);
  std::string code(base::trimmed(body.code));
  ProvedIdentity proved = co_await finishOAuth(deps_.site, deps_.program, std::move(code),
                                               body.verifier, attempt.request.client);
  auth::User user = co_await admit(attempt, std::move(proved), invitation.has_value());
  co_return co_await complete(attempt, body, std::move(user), std::move(invitation));
}

base::Task<api::SignedIn> Login::withInvitation(Attempt& attempt,
                                                const api::InvitationSignIn& body) {
  std::optional<Invitation> invitation = deps_.invitations.find(body.invitation);
  auth::User user{.id = "", .name = body.user};
  if (invitation->isForPassword()) user = activeUser(directory_, invitation->user);
  if (!body.password) {
    api::SignedIn shown;
    shown.environment = deps_.invitations.environmentOf(*invitation);
    shown.role = invitation->isForPassword() ? "" : auth::nameOf(invitation->role);
    if (invitation->isForPassword()) shown.user = user.name;
    shown.expires = base::timeText(invitation->expires);
    co_return shown;
  }

  if (!invitation->isForPassword()) checkNewUserName(directory_, user.name);
  user.passwordHash =
      co_await deps_.passwords.hash("Password", *body.password, attempt.request.client);
  if (invitation->isForPassword()) {
    attempt.entry.user = user.name;
    co_await deps_.invitations.consume(*invitation, attempt.entry);
    invitation.reset();
    // The user had no password, so there is no reason to end a credential that an admin has issued.
    const auto change = [&](std::optional<auth::User>& stored) {
      if (!stored || stored->epoch != user.epoch) return false;
      stored->passwordHash = user.passwordHash;
      return true;
    };
    co_await deps_.site.store.update(auth::userKind, user.id, change, catalog::Wait::allNodes,
                                     user.name);
  }
  co_return co_await complete(attempt, body, std::move(user), std::move(invitation));
}

std::optional<Invitation> Login::invitationIn(const api::SignIn& body) const {
  if (body.invitation.empty()) return std::nullopt;
  Invitation invitation = deps_.invitations.find(body.invitation);
  if (invitation.isForPassword())
    throw base::ApiError(400, "Invitation: this link is for choosing a password");
  return invitation;
}

base::Task<auth::User> Login::admit(Attempt& attempt, ProvedIdentity proved, bool isInvited) {
  const Admission plan = planAdmission(directory_, proved.provider, proved.identity);
  const std::string name = proved.provider.name + "/" + plan.name;
  attempt.entry.user = name;
  if (plan.stored) activeUser(directory_, plan.stored->id);
  const bool isAdmitted = isInvited || !plan.roles.empty();
  std::string id;
  // A user who has left the last group is stored too, so that current credentials lose the role.
  if (isAdmitted || plan.stored)
    id = co_await storeIdentity(deps_.site, std::move(proved.provider), std::move(proved.identity));
  if (!isAdmitted)
    throw base::ApiError(403, "user " + name + " has no role; ask the owner of an environment " +
                                  "for a role or an invitation");
  co_return activeUser(directory_, id);
}

base::Task<> Login::accept(Attempt& attempt, const Invitation& invitation, auth::User& user) {
  if (user.id.empty()) checkNewUserName(directory_, user.name);
  deps_.site.checkNewBinding(invitation.environment);
  audit::Entry entry = attempt.entry;
  entry.user = directory_.displayName(user);
  co_await deps_.invitations.consume(invitation, std::move(entry));
  if (user.id.empty()) user = co_await deps_.site.createUser(user);
  co_await deps_.invitations.grant(invitation, user);
}

base::Task<api::SignedIn> Login::complete(Attempt& attempt, const api::SignIn& body,
                                          auth::User user, std::optional<Invitation> invitation) {
  if (invitation) {
    const std::string& only = body.environment;
    if (!only.empty() && !directory_.environment(only))
      throw base::ApiError(404, "No such environment: " + only.substr(0, 64));
    // A new user has no other role, so the sign-in would fail after it has used up the invitation.
    if (!only.empty() && user.id.empty() && !invitation->environment.empty() &&
        directory_.environment(only)->id != invitation->environment)
      throw base::ApiError(403, "the invitation is for another environment than " + only +
                                    "; sign in without --env");
    if (!user.id.empty()) activeUser(directory_, user.id);
    std::function<base::Task<>()> work = [&] { return accept(attempt, *invitation, user); };
    co_await deps_.site.addRights("accept the invitation", std::move(work));
  }
  attempt.entry.user = directory_.displayName(user);
  co_await noteSignIn(deps_.site, user);
  if (activeUser(directory_, user.id).epoch != user.epoch)
    throw base::ApiError(403, "the user's credentials were revoked meanwhile; sign in again");

  const int64_t expires = base::unixTime() + auth::signInLifetime;
  api::SignedIn signedIn;
  signedIn.user = attempt.entry.user;
  signedIn.expires = base::timeText(expires);
  if (body.csr.empty()) {
    signedIn.session = deps_.site.startSession(user, expires, attempt.request.extras);
  } else {
    signedIn.certificates = signCertificates(attempt, body, user, expires);
  }
  co_return signedIn;
}

std::vector<api::ClientCertificate> Login::signCertificates(Attempt& attempt,
                                                            const api::SignIn& body,
                                                            const auth::User& user,
                                                            int64_t expires) const {
  const std::string& only = body.environment;
  std::string& issued = attempt.entry.credential;
  std::vector<api::ClientCertificate> all;
  for (const auto& [id, environment] : directory_.environments()) {
    if ((!only.empty() && only != id && only != environment.name) || !directory_.environment(id) ||
        directory_.roleOf(user, id) == auth::Role::none)
      continue;
    all.push_back(deps_.site.signCertificate(user, environment, body.csr, expires));
    issued.append(issued.empty() ? "" : " ").append(all.back().id);
  }
  if (issued.empty())
    throw base::ApiError(403, "user " + attempt.entry.user + " has no role in " +
                                  (only.empty() ? "any" : "that") +
                                  " environment; its owner can add one with \"docker drover "
                                  "member add\"");
  return all;
}

}  // namespace signin
