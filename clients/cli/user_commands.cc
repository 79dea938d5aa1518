// user and account.

#include <ostream>

#include "clients/api/access.h"
#include "clients/api/signin.h"
#include "clients/cli/access.h"
#include "clients/cli/prompts.h"

namespace cli {
namespace {

std::string userStatus(const api::User& user) {
  return user.isDisabled ? "disabled" : "enabled";
}

std::string userRoles(const api::User& user) {
  return user.isAdmin ? "admin" : rolesText(user.roles);
}

api::NewPassword givenPassword(Context& context) {
  if (!context.has("password-stdin")) return {};
  return {readPassword(context, "")};
}

// Creates or resets a user, with the password from stdin or with a link for choosing one.
int postUser(Context& context, const std::string& path, const std::string& body) {
  const auto user = context.client.post<api::LocalUser>(path, body);
  const std::string name = printable(user.name), link = printable(cellText(user.link));
  if (printedAsJson(context, user.sent)) return reportUnreachable(context, user);
  context.out << (link.empty() ? name : link) << "\n";
  if (!link.empty())
    context.err << "Send this link to " << name << ". It sets the password once, in a browser or "
                << "with: docker drover login 'LINK'\n";
  if (const std::string warning = printable(cellText(user.warning)); !warning.empty())
    context.err << "WARNING: " << warning << "\n";
  return reportUnreachable(context, user);
}

int createUser(Context& context) {
  const api::NewUser user{givenPassword(context), context.operands[0], context.has("admin")};
  return postUser(context, accessPath("users"), base::encodeRequest(user));
}

int resetUser(Context& context) {
  const std::string path = accessPath("users", context.operands[0]) + "/reset";
  return postUser(context, path, base::encodeRequest(givenPassword(context)));
}

int listUsers(Context& context) {
  const auto all = context.client.get<std::vector<api::User>>(accessPath("users"));
  printList(context, all.items(),
            {{"NAME", &api::User::name},
             {"STATUS", userStatus},
             {"ROLES", userRoles},
             {"CREATED", dateField(&api::User::createdAt)}});
  return exitSuccess;
}

int inspectUser(Context& context) {
  const auto user = context.client.get<api::User>(accessPath("users", context.operands[0]));
  printDetails(context, user.sent,
               {{"ID", user.id},
                {"Name", user.name},
                {"Provider", user.provider},
                {"Status", userStatus(user)},
                {"Has password", cellText(user.hasPassword)},
                {"Roles", userRoles(user)},
                {"Groups", joined(user.groups)},
                {"Created", dateText(user.createdAt)},
                {"Signed in", dateText(user.signedInAt)}});
  return exitSuccess;
}

std::string grantsPath(const std::string& user) {
  return accessPath("grants") + "?user=" + escaped(user);
}

Columns<api::Grant> grantColumns() {
  return {{"ID", &api::Grant::id},           {"KIND", &api::Grant::kind},
          {"SUBJECT", &api::Grant::subject}, {"ENVIRONMENT", &api::Grant::environment},
          {"ROLE", &api::Grant::role},       {"CREATED BY", &api::Grant::createdBy}};
}

std::string grantTable(const std::vector<api::Grant>& grants) {
  Rows rows(1);
  for (const auto& each : grantColumns()) rows[0].push_back(each.header);
  for (const api::Grant& grant : grants) {
    rows.emplace_back();
    for (const auto& each : grantColumns()) rows.back().push_back(printable(each.text(grant)));
  }
  return aligned(rows);
}

// Returns the warnings about what the users of the operands have granted.
std::string remainingGrants(Context& context) {
  std::string text;
  for (const std::string& user : context.operands) {
    try {
      const std::string name = context.client.get<api::User>(accessPath("users", user)).name;
      const auto grants = context.client.get<std::vector<api::Grant>>(grantsPath(name));
      if (grants.empty()) continue;
      text += "WARNING: the access that " + printable(name) + " has given to others stays:\n" +
              grantTable(grants) + "To end it, run: docker drover user grants --revoke " +
              printable(name) + "\n";
    } catch (const ApiError& error) {
      // The change itself reports an unknown user, or a caller who is not an admin.
      if (error.status != 404 && error.status != 403)
        text += "WARNING: cannot list what " + printable(user) +
                " has granted: " + printable(error.what()) + "\n";
    }
  }
  return text;
}

int showGrants(Context& context) {
  if (context.has("revoke") && context.has("filter"))
    throw UsageError("--revoke ends all grants, and takes no --filter");
  const std::string path = grantsPath(context.operands[0]);
  const auto grants = context.client.get<std::vector<api::Grant>>(path);
  printList(context, grants.items(), grantColumns());
  if (!context.has("revoke") || grants.empty()) return exitSuccess;
  confirm(context, "Revoke all of these? People and programs that use them lose their access.");
  return reportUnreachable(context, context.client.call<api::RevokedGrants>({"DELETE", path}));
}

template <bool isDisabled>
int setDisabled(Context& context) {
  const std::string body = base::encodeRequest(api::UserUpdate{isDisabled});
  const int status = revokeEach(context, [&](const std::string& name) {
    return Request{"POST", accessPath("users", name) + "/update", body};
  });
  if (isDisabled) context.err << remainingGrants(context);
  return status;
}

int removeUsers(Context& context) {
  confirm(context,
          "Remove " + joined(context.operands) + "? Their roles and credentials are revoked.");
  const std::string warnings = remainingGrants(context);
  const int status = revokeEach(context, [](const std::string& name) {
    return Request{"DELETE", accessPath("users", name)};
  });
  context.err << warnings;
  return status;
}

int createAccount(Context& context) {
  const std::string role = requiredOption(context, "role");
  const api::NewAccount asked{context.operands[0], chosenEnvironment(context), role};
  const auto account =
      context.client.post<api::Account>(accessPath("accounts"), base::encodeRequest(asked));
  if (!printedAsJson(context, account.sent)) context.out << printable(account.name) << "\n";
  return exitSuccess;
}

int listAccounts(Context& context) {
  const auto all = context.client.get<std::vector<api::Account>>(listPath(context, "accounts"));
  printList(context, all.items(),
            {{"NAME", &api::Account::name},
             {"ENVIRONMENT", &api::Account::environment},
             {"ROLE", &api::Account::role},
             {"CREATED", dateField(&api::Account::createdAt)}});
  return exitSuccess;
}

int removeAccounts(Context& context) {
  useEnvironment(context);
  return removeNamed(context, "accounts", "Programs that use their credentials will fail.");
}

}  // namespace

Commands userCommands() {
  return {{"user create",
           "NAME",
           "Create a local user, and print a one-time link for choosing a password",
           {{"--admin", "", "Make the user an admin of the whole cluster"},
            formatOption,
            passwordStdinOption},
           createUser},
          {"user ls", "", "List users", listOptions(), listUsers},
          {"user inspect", "USER", "Show a user's roles and groups", {formatOption}, inspectUser},
          {"user disable",
           "USER...",
           "Revoke all credentials of users, and refuse their sign-ins",
           {},
           setDisabled<true>},
          {"user enable", "USER...", "Let disabled users sign in again", {}, setDisabled<false>},
          {"user grants", "USER",
           "List the roles, credentials and webhooks that a user, even a removed one, has granted",
           listOptions({{"--revoke", "", "Revoke them"}, forceOption}), showGrants},
          {"user reset",
           "USER",
           "Revoke a user's password and credentials, and print a link for choosing a new password",
           {formatOption, passwordStdinOption},
           resetUser},
          {"user rm", "USER...", "Remove users", {forceOption}, removeUsers},
          {"account create",
           "NAME",
           "Create a service account",
           {environmentOption, formatOption, {"--role", "ROLE", "viewer, operator or member"}},
           createAccount},
          {"account ls", "", "List service accounts", listOptions({environmentFilterOption}),
           listAccounts},
          {"account rm",
           "ACCOUNT...",
           "Remove service accounts, and revoke their credentials",
           {environmentOption, forceOption},
           removeAccounts}};
}

}  // namespace cli
