#include "access/auth/model/decision.h"

#include <criterion/criterion.h>

#include <ctime>

#include "test/access/auth/team.h"

using namespace auth;
using test::Team;

namespace {

bool mentions(const Decision& decision, std::string_view words) {
  return decision.refusal.contains(words);
}

}  // namespace

Test(decision, the_highest_matching_binding_wins) {
  Team team;
  team.add({.id = "anna",
            .name = "",
            .provider = "G",
            .externalId = "7",
            .groups = {{"1", "acme"}, {"2", "acme/ops"}}});
  team.bind({Subject::Kind::group, "G", "acme", "1"}, "D", Role::viewer);
  const std::string ops = team.bind({Subject::Kind::group, "G", "acme/ops", "2"}, "D", Role::owner);
  team.bind({Subject::Kind::user, "G", "anna", "7"}, "D", Role::operator_);
  cr_expect(team.decide(Team::credentialOf("anna", "D")).role == Role::owner);
  team.revoke(ops);
  cr_expect(team.decide(Team::credentialOf("anna", "D")).role == Role::operator_);
  cr_expect_eq(team.decide(Team::credentialOf("anna", "P")).status, 403);
}

Test(decision, a_name_alone_matches_no_user_of_a_provider) {
  Team team;
  team.add(
      {.id = "anna", .name = "", .provider = "G", .externalId = "7", .groups = {{"1", "acme"}}});
  team.bind({Subject::Kind::user, "G", "anna", ""}, "D", Role::owner);
  team.bind({Subject::Kind::user, "G", "7", ""}, "D", Role::owner);
  team.bind({Subject::Kind::group, "G", "acme", "9"}, "D", Role::owner);
  team.bind({Subject::Kind::user, "G", "one", "1"}, "D", Role::owner);
  team.bind({Subject::Kind::unixUser, "", "anna", ""}, "D", Role::owner);
  cr_expect(team.decide(Team::credentialOf("anna", "D")).role == Role::none);
}

Test(decision, every_kind_of_revocation_ends_a_credential) {
  for (const std::string target :
       {"credential-anna", "epoch-anna", "anna", "G", "D", "binding-1"}) {
    Team team;
    team.add({.id = "anna", .name = "", .provider = "G", .externalId = "7"});
    team.bind({Subject::Kind::user, "G", "anna", "7"}, "D", Role::member);
    cr_assert_eq(team.decide(Team::credentialOf("anna", "D")).status, 0);
    const std::string first = team.revoke(target);
    team.revoke(target);
    team.directory.set(first, std::optional<Revocation>());
    cr_expect_eq(team.decide(Team::credentialOf("anna", "D")).status, 403, "%s", target.c_str());
  }
}

Test(decision, the_holder_of_a_certificate_learns_that_its_environment_was_removed) {
  Team team;
  team.add({"anna", ""});
  team.bind("anna", "D", Role::viewer);
  team.revoke("D");
  cr_expect(mentions(team.decide(Team::credentialOf("anna", "D")), "was removed"));
  cr_expect_eq(team.decide(Team::credentialOf("anna", "D"), "", Permission::self).status, 0);
}

Test(decision, a_credential_ends_at_its_expiry_and_with_its_epoch) {
  Team team;
  team.add({"anna", ""});
  team.bind("anna", "D", Role::viewer);
  Credential credential = Team::credentialOf("anna", "D");
  team.node.now = credential.expires - 1;
  cr_expect_eq(team.decide(credential).status, 0);
  team.node.now++;
  cr_expect(mentions(team.decide(credential), "expired at 2027-01-15T08:01:00Z"));
  team.node.now = test::teamNow;
  credential.epoch = "earlier";
  cr_expect(mentions(team.decide(credential), "was revoked"));
}

Test(decision, only_an_admin_takes_a_certificate_to_another_environment) {
  Team team;
  team.add({"anna", ""});
  team.bind("anna", "D", Role::owner);
  team.bind("anna", "P", Role::owner);
  cr_expect(mentions(team.decide(Team::credentialOf("anna", "D"), "prod"),
                     "valid only for the environment dev"));
  cr_expect_eq(team.decide(Team::credentialOf("anna", ""), "prod").environment, "P");
  team.bind("anna", "", Role::admin);
  cr_expect_eq(team.decide(Team::credentialOf("anna", "D"), "prod").environment, "P");
  cr_expect_eq(team.decide(Team::credentialOf("anna", "D"), "staging").status, 404);
}

Test(decision, a_refusal_does_not_tell_whether_an_environment_exists) {
  Team team;
  team.add({"anna", ""});
  team.bind("anna", "D", Role::viewer);
  const Decision existing = team.decide(Team::credentialOf("anna", ""), "prod");
  team.directory.set("P", std::optional<Environment>());
  cr_expect_eq(existing.status, 403);
  cr_expect_eq(existing.refusal, team.decide(Team::credentialOf("anna", ""), "prod").refusal);
  cr_expect_eq(team.decide(Team::credentialOf("anna", "")).environment, "D",
               "a session goes where it has a role");
}

Test(decision, a_service_account_is_at_most_a_member_of_its_own_environment) {
  Team team;
  team.add({.id = "ci", .name = "", .accountOf = "D"});
  team.bind("ci", "", Role::admin);
  cr_expect(team.decide(Team::credentialOf("ci", "D")).role == Role::member);
  cr_expect(team.decide(Team::credentialOf("ci", "P")).role == Role::none);
}

Test(decision, a_node_that_may_lack_revocations_admits_only_its_socket) {
  const Credential socket{Credential::Kind::socket},
      old{.kind = Credential::Kind::adminCertificate, .id = "ab"};
  Team team;
  team.add({"anna", ""});
  team.bind("anna", "", Role::admin);
  team.node.hasSynced = false;
  cr_expect_eq(team.decide(Team::credentialOf("anna", "D")).status, 503);
  cr_expect_eq(team.decide(old).status, 503);
  cr_expect_eq(team.decide(socket).status, 0);
  team.directory.clear();
  cr_expect_eq(team.decide(old).status, 0, "without access control, a restart delays nobody");
  team.node.acceptsAdminCertificates = false;
  cr_expect(mentions(team.decide(old), "admin_certificates"));
}

Test(decision, a_minority_refuses_only_the_environments_that_require_a_majority) {
  Team team;
  team.add({"anna", ""});
  team.bind("anna", "", Role::admin);
  team.directory.set(
      "P", std::optional(Environment{.id = "P", .name = "prod", .requiresMajority = true}));
  team.node.hasMajority = false;
  cr_expect_eq(team.decide(Team::credentialOf("anna", "D")).status, 0);
  cr_expect_eq(team.decide(Team::credentialOf("anna", "P")).status, 503);
  cr_expect_eq(team.decide({Credential::Kind::socket}, "prod").status, 0);
}

Test(measured, a_decision_among_5000_users_and_10000_bindings) {
  constexpr int users = 5'000, rounds = 20;
  Team team;
  std::vector<Credential> credentials;
  credentials.reserve(users);
  for (int i = 0; i < users; i++) {
    const std::string id = std::to_string(1'000'000 + i).append(18, 'x');
    team.add({id, ""});
    team.bind(id, "D", Role::member);
    team.bind(id, "P", Role::viewer);
    credentials.push_back(Team::credentialOf(id, "D"));
  }
  int allowed = 0;
  const std::clock_t start = std::clock();
  for (int i = 0; i < users * rounds; i++)
    allowed += team.decide(credentials[i * 7 % users], "", Permission::deploy).status == 0;
  cr_log_warn("one decision: %.2f us",
              1e6 * static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC / (users * rounds));
  cr_expect_eq(allowed, users * rounds);
}
