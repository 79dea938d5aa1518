// user and account.

#include <ostream>

#include "clients/cli/access.h"
#include "clients/cli/prompts.h"

namespace cli {
namespace {

std::string userStatus(const Json& user) {
  return base::isTrue(user, "Disabled") ? "disabled" : "enabled";
}

// Creates or resets a user, with the password from stdin or with a link for choosing one.
int postUser(Context& context, const std::string& path, base::JsonWriter& json) {
  if (context.has("password-stdin")) json.member("Password", readPassword(context, ""));
  const rapidjson::Document user = context.client.post(path, json.endObject().text());
  const std::string name = printable(textOf(user, "Name")), link = printable(textOf(user, "Link"));
  if (printedAsJson(context, user)) return reportUnreachable(context, user);
  context.out << (link.empty() ? name : link) << "\n";
  if (!link.empty())
    context.err << "Send this link to " << name << ". It sets the password once, in a browser or "
                << "with: docker drover login 'LINK'\n";
  if (const std::string warning = printable(textOf(user, "Warning")); !warning.empty())
    context.err << "WARNING: " << warning << "\n";
  return reportUnreachable(context, user);
}

int createUser(Context& context) {
  base::JsonWriter json;
  json.object().member("Name", context.operands[0]).member("Admin", context.has("admin"));
  return postUser(context, accessPath("users"), json);
}

int resetUser(Context& context) {
  base::JsonWriter json;
  return postUser(context, accessPath("users", context.operands[0]) + "/reset", json.object());
}

int listUsers(Context& context) {
  const rapidjson::Document all = context.client.get(accessPath("users"));
  printList(context, base::elements(all),
            {{"NAME", field("Name")},
             {"STATUS", userStatus},
             {"ROLES", rolesText},
             {"CREATED", dateField("CreatedAt")}});
  return exitSuccess;
}

int inspectUser(Context& context) {
  printDetails(context, context.client.get(accessPath("users", context.operands[0])),
               {{"ID", field("ID")},
                {"Name", field("Name")},
                {"Provider", field("Provider")},
                {"Status", userStatus},
                {"Has password", yesNoField("HasPassword")},
                {"Roles", rolesText},
                {"Groups", field("Groups")},
                {"Created", dateField("CreatedAt")},
                {"Signed in", dateField("SignedInAt")}});
  return exitSuccess;
}

std::string grantsPath(const std::string& user) {
  return accessPath("grants") + "?user=" + escaped(user);
}

std::vector<Column> grantColumns() {
  return {{"ID", field("ID")},           {"KIND", field("Kind")},
          {"SUBJECT", field("Subject")}, {"ENVIRONMENT", field("Environment")},
          {"ROLE", field("Role")},       {"CREATED BY", field("CreatedBy")}};
}

std::string grantTable(const Json& grants) {
  Rows rows(1);
  for (const Column& each : grantColumns()) rows[0].push_back(each.header);
  for (const Json& grant : base::elements(grants)) {
    rows.emplace_back();
    for (const Column& each : grantColumns()) rows.back().push_back(printable(each.text(grant)));
  }
  return aligned(rows);
}

// Returns the warnings about what the users of the operands have granted.
std::string remainingGrants(Context& context) {
  std::string text;
  for (const std::string& user : context.operands) {
    try {
      const std::string name = textOf(context.client.get(accessPath("users", user)), "Name");
      const rapidjson::Document grants = context.client.get(grantsPath(name));
      if (base::elements(grants).empty()) continue;
      text += "WARNING: the access that " + printable(name) + " has given to others stays:\n" +
              grantTable(grants) + "To end it, run: docker drover user grants --revoke " +
              printable(name) + "\n";
    } catch (const ApiError& error) {
      // The change itself reports an unknown user, and earlier releases lack the route.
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
  const rapidjson::Document grants = context.client.get(path);
  printList(context, base::elements(grants), grantColumns());
  if (!context.has("revoke") || base::elements(grants).empty()) return exitSuccess;
  confirm(context, "Revoke all of these? People and programs that use them lose their access.");
  const Response response = context.client.call(Request{"DELETE", path});
  return reportUnreachable(context, base::parseJson(response.body));
}

template <bool isDisabled>
int setDisabled(Context& context) {
  const std::string body =
      base::JsonWriter().object().member("Disabled", isDisabled).endObject().text();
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
  base::JsonWriter json;
  json.object().member("Name", context.operands[0]).member("Role", requiredOption(context, "role"));
  json.member("Environment", chosenEnvironment(context)).endObject();
  const rapidjson::Document account = context.client.post(accessPath("accounts"), json.text());
  if (!printedAsJson(context, account)) context.out << printable(textOf(account, "Name")) << "\n";
  return exitSuccess;
}

int listAccounts(Context& context) {
  const rapidjson::Document all = listInEnvironment(context, "accounts");
  printList(context, base::elements(all),
            {{"NAME", field("Name")},
             {"ENVIRONMENT", field("Environment")},
             {"ROLE", field("Role")},
             {"CREATED", dateField("CreatedAt")}});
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
