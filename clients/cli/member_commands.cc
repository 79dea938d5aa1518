// member and invite.

#include <ostream>

#include "clients/cli/access.h"

namespace cli {
namespace {

int addMember(Context& context) {
  const std::string role = requiredOption(context, "role");
  if (role == "admin" && context.has("env"))
    throw UsageError("--role admin applies to the whole cluster, so it takes no --env");
  const std::string environment = role == "admin" ? "" : chosenEnvironment(context);
  base::JsonWriter json;
  json.object().member("Subject", context.operands[0]).member("Environment", environment);
  json.member("Role", role).endObject();
  const rapidjson::Document added = context.client.post(accessPath("members"), json.text());
  if (!printedAsJson(context, added))
    context.out << printable(textOf(added, "Subject") + " has the role " + role + " in " +
                             (environment.empty() ? "the whole cluster" : environment))
                << "\n";
  const std::string effective = textOf(added, "EffectiveRole");
  if (!effective.empty() && effective != role)
    context.err << printable("WARNING: " + textOf(added, "Subject") + " is still " + effective +
                             " through another role binding; see \"docker drover member ls\"")
                << "\n";
  return reportUnreachable(context, added);
}

int listMembers(Context& context) {
  const rapidjson::Document all = listInEnvironment(context, "members");
  printList(
      context, base::elements(all),
      {{"ID", field("ID")},
       {"SUBJECT", field("Subject")},
       {"ENVIRONMENT", field("Environment")},
       {"ROLE", field("Role")},
       {"STATUS",
        [](const Json& each) { return base::isTrue(each, "Pending") ? "pending" : "active"; }},
       {"ADDED BY", field("CreatedBy")}});
  return exitSuccess;
}

// `environment` is empty for the role admin.
std::string bindingOf(const Json& all, const std::string& subject, const std::string& environment) {
  Words others;
  for (const Json& each : base::elements(all)) {
    if (base::text(each, "Subject") != subject) continue;
    const std::string place = textOf(each, "Environment");
    if (place == environment) return textOf(each, "ID");
    others.push_back(place.empty() ? "--admin" : "--env " + place);
  }
  throw ApiError(
      404, subject + (environment.empty() ? " is not an admin" : " has no role in " + environment) +
               (others.empty() ? "" : "; use " + joined(others, " or ")));
}

int removeMembers(Context& context) {
  if (context.has("admin") && context.has("env"))
    throw UsageError("--admin and --env exclude each other");
  const std::string environment = context.has("admin") ? "" : chosenEnvironment(context);
  const rapidjson::Document all = context.client.get(accessPath("members"));
  return revokeEach(context, [&](const std::string& name) {
    const bool isSubject = name.find(':') != name.npos;
    const std::optional<std::string> id =
        isSubject ? bindingOf(all, name, environment) : idStartingWith(all, name);
    if (!id)
      throw ApiError(404,
                     "no such member: " + name + "; give an ID, or a subject such as user:" + name);
    return Request{"DELETE", accessPath("members", *id)};
  });
}

int createInvitation(Context& context) {
  base::JsonWriter json;
  json.object().member("Role", requiredOption(context, "role"));
  json.member("Environment", chosenEnvironment(context));
  json.member("ValidFor", context.value("valid-for", "72h")).endObject();
  const rapidjson::Document created = context.client.post(accessPath("invitations"), json.text());
  if (printedAsJson(context, created)) return exitSuccess;
  context.out << printable(textOf(created, "Link")) << "\n";
  context.err << "This link gives one person the role " << printable(textOf(created, "Role"))
              << " in " << printable(textOf(created, "Environment")) << ". It works until "
              << dateField("Expires")(created)
              << ", in a browser or with: docker drover login 'LINK'\n";
  return exitSuccess;
}

int listInvitations(Context& context) {
  const rapidjson::Document all = listInEnvironment(context, "invitations");
  printList(context, base::elements(all),
            {{"ID", field("ID")},
             {"ENVIRONMENT", field("Environment")},
             {"ROLE", field("Role")},
             {"CREATED BY", field("CreatedBy")},
             {"EXPIRES", dateField("Expires")}});
  return exitSuccess;
}

int removeInvitations(Context& context) {
  const rapidjson::Document all = listInEnvironment(context, "invitations");
  return revokeEach(context, [&](const std::string& id) {
    return Request{"DELETE", accessPath("invitations", idStartingWith(all, id).value_or(id))};
  });
}

}  // namespace

Commands memberCommands() {
  return {
      {"member add",
       "SUBJECT",
       "Give a role to user:NAME, user:PROVIDER/NAME, group:PROVIDER/NAME, unix:NAME or "
       "unix-group:NAME",
       {environmentOption,
        formatOption,
        {"--role", "ROLE", "viewer, operator, member or owner; or admin, without --env"}},
       addMember},
      {"member ls", "", "List roles", listOptions({environmentFilterOption}), listMembers},
      {"member rm",
       "MEMBER...",
       "Revoke roles, by subject or by ID",
       {{"--admin", "", "Revoke the subject's role admin"}, environmentOption},
       removeMembers},
      {"invite create",
       "",
       "Print a one-time link that gives a role to the person who opens it",
       {environmentOption,
        formatOption,
        {"--role", "ROLE", "viewer, operator, member or owner"},
        {"--valid-for", "DURATION", "Lifetime of the link (default 72h)"}},
       createInvitation},
      {"invite ls", "", "List unused invitations", listOptions({environmentFilterOption}),
       listInvitations},
      {"invite rm", "INVITATION...", "Revoke invitations", {environmentOption}, removeInvitations}};
}

}  // namespace cli
