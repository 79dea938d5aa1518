// member and invite.

#include <ostream>

#include "clients/api/access.h"
#include "clients/api/signin.h"
#include "clients/cli/access.h"

namespace cli {
namespace {

int addMember(Context& context) {
  const std::string role = requiredOption(context, "role");
  if (role == "admin" && context.has("env"))
    throw UsageError("--role admin applies to the whole cluster, so it takes no --env");
  const std::string environment = role == "admin" ? "" : chosenEnvironment(context);
  const api::NewMember asked{context.operands[0], environment, role};
  const auto added =
      context.client.post<api::AddedMember>(accessPath("members"), base::encodeRequest(asked));
  if (!printedAsJson(context, added.sent))
    context.out << printable(added.subject + " has the role " + role + " in " +
                             (environment.empty() ? "the whole cluster" : environment))
                << "\n";
  const std::string effective = cellText(added.effectiveRole);
  if (!effective.empty() && effective != role)
    context.err << printable("WARNING: " + added.subject + " is still " + effective +
                             " through another role binding; see \"docker drover member ls\"")
                << "\n";
  return reportUnreachable(context, added);
}

int listMembers(Context& context) {
  const auto all = context.client.get<std::vector<api::Member>>(listPath(context, "members"));
  printList(
      context, all.items(),
      {{"ID", &api::Member::id},
       {"SUBJECT", &api::Member::subject},
       {"ENVIRONMENT", &api::Member::environment},
       {"ROLE", &api::Member::role},
       {"STATUS", [](const api::Member& each) { return each.isPending ? "pending" : "active"; }},
       {"ADDED BY", &api::Member::createdBy}});
  return exitSuccess;
}

// `environment` is empty for the role admin.
std::string bindingOf(const std::vector<api::Member>& all, const std::string& subject,
                      const std::string& environment) {
  Words others;
  for (const api::Member& each : all) {
    if (each.subject != subject) continue;
    const std::string place = each.environment;
    if (place == environment) return each.id;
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
  const auto all = context.client.get<std::vector<api::Member>>(accessPath("members"));
  return revokeEach(context, [&](const std::string& name) {
    const bool isSubject = name.contains(':');
    const std::optional<std::string> id =
        isSubject ? bindingOf(all, name, environment) : idStartingWith(all, name);
    if (!id)
      throw ApiError(404,
                     "no such member: " + name + "; give an ID, or a subject such as user:" + name);
    return Request{"DELETE", accessPath("members", *id)};
  });
}

int createInvitation(Context& context) {
  const std::string role = requiredOption(context, "role");
  const api::NewInvitation asked{chosenEnvironment(context), role,
                                 context.value("valid-for", "72h")};
  const auto created =
      context.client.post<api::Invitation>(accessPath("invitations"), base::encodeRequest(asked));
  if (printedAsJson(context, created.sent)) return exitSuccess;
  context.out << printable(cellText(created.link)) << "\n";
  context.err << "This link gives one person the role " << printable(created.role) << " in "
              << printable(created.environment) << ". It works until " << dateText(created.expires)
              << ", in a browser or with: docker drover login 'LINK'\n";
  return exitSuccess;
}

int listInvitations(Context& context) {
  const auto all =
      context.client.get<std::vector<api::Invitation>>(listPath(context, "invitations"));
  printList(context, all.items(),
            {{"ID", &api::Invitation::id},
             {"ENVIRONMENT", &api::Invitation::environment},
             {"ROLE", &api::Invitation::role},
             {"CREATED BY", &api::Invitation::createdBy},
             {"EXPIRES", dateField(&api::Invitation::expires)}});
  return exitSuccess;
}

int removeInvitations(Context& context) {
  const auto all =
      context.client.get<std::vector<api::Invitation>>(listPath(context, "invitations"));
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
