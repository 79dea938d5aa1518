// What a user has given to others.

#include "access/auth/model/grants.h"

#include <criterion/criterion.h>

#include "test/access/auth/team.h"

namespace {

struct GrantingTeam : test::Team {
  // Returns the binding's ID.
  std::string grant(const std::string& by, const std::string& to, const std::string& environment) {
    add({to, ""});
    std::string id = "binding-" + std::to_string(++count);
    directory.set(
        id, std::optional(auth::Binding{id,
                                        {auth::Subject::Kind::user, "", to, to},
                                        environment,
                                        environment.empty() ? auth::Role::admin : auth::Role::owner,
                                        by,
                                        0,
                                        auth::sponsorsOf(directory, by, environment)}));
    return id;
  }

  std::string granteesOf(const std::string& user, const std::string& caller = "root") const {
    const auth::Grants grants(directory, user, {.name = caller}, test::teamNow);
    std::string names;
    for (const auth::Binding* each : grants.bindings) names += each->subject.name + " ";
    return names;
  }
};

}  // namespace

Test(user_grants, they_include_what_a_grantee_has_granted_in_that_environment) {
  GrantingTeam team;
  team.grant("root", "anna", "D");
  team.grant("anna", "ben", "D");
  team.grant("ben", "carl", "D");
  team.grant("root", "ben", "P");
  team.grant("ben", "dora", "P");
  team.revoke("anna");
  cr_expect_eq(team.granteesOf("anna"), "ben carl ");
}

Test(user_grants, replacing_a_binding_does_not_hide_its_origin) {
  GrantingTeam team;
  const std::string first = team.grant("anna", "twin", "D");
  team.grant("twin", "twin", "D");
  team.revoke(first);
  cr_expect_eq(team.granteesOf("anna"), "twin ");
}

Test(user_grants, the_caller_keeps_the_own_role_and_grants) {
  GrantingTeam team;
  team.grant("anna", "ben", "");
  team.grant("anna", "carl", "D");
  team.grant("ben", "dora", "D");
  team.grant("dora", "emil", "D");
  cr_expect_eq(team.granteesOf("anna", "ben"), "carl ");
}

Test(user_grants, a_former_name_counts) {
  GrantingTeam team;
  team.add({.id = "anna", .name = "", .provider = "G", .formerNames = {"ann"}});
  team.grant("github/ann", "ben", "D");
  cr_expect_eq(team.granteesOf("github/anna"), "ben ");
}
