// Which bindings an identity matches, and when an invitation ends.

#include <criterion/criterion.h>

#include "access/signin/identity.h"
#include "access/signin/invitation.h"

namespace {

using auth::Role;
using SubjectKind = auth::Subject::Kind;

struct Organization {
  Organization() { directory.set(corp.id, std::optional(corp)); }

  void bind(const std::string& id, auth::Subject subject, Role role) {
    directory.set(id, std::optional(auth::Binding{id, std::move(subject), "default", role}));
  }
  void add(const auth::User& user) { directory.set(user.id, std::optional(user)); }
  void revoke(const std::string& target) {
    directory.set("r" + target, std::optional(auth::Revocation{"r" + target, target}));
  }
  signin::Admission plan(const signin::Identity& identity) const {
    return signin::planAdmission(directory, corp, identity);
  }
  bool accepts(const signin::Invitation& invitation, int64_t now = 0) const {
    return signin::whyUnusable(invitation, directory, now).empty();
  }

  auth::Provider corp{"p1", "corp", "ldap"};
  auth::Directory directory;
};

}  // namespace

Test(admission, a_name_matches_only_until_the_binding_is_pinned) {
  Organization site;
  site.bind("b1", {SubjectKind::user, "p1", "Anna"}, Role::viewer);
  site.bind("b2", {SubjectKind::group, "p1", "ops"}, Role::member);
  site.bind("b3", {SubjectKind::user, "other", "anna"}, Role::owner);
  signin::Admission plan = site.plan({"1", "anna", {{"g1", "OPS"}}});
  cr_expect(plan.pins == (std::map<std::string, std::string>{{"b1", "1"}, {"b2", "g1"}}));
  cr_expect(plan.roles["default"] == Role::member);

  site.bind("b1", {SubjectKind::user, "p1", "Anna", "1"}, Role::viewer);
  site.bind("b2", {SubjectKind::group, "p1", "ops", "g1"}, Role::member);
  cr_expect(site.plan({"2", "anna", {{"g2", "ops"}}}).roles.empty());
  plan = site.plan({"1", "renamed", {{"g1", "renamed"}}});
  cr_expect(plan.pins.empty() && plan.roles["default"] == Role::member);
}

Test(admission, ambiguous_groups_and_revoked_bindings_match_nothing) {
  Organization site;
  site.bind("b1", {SubjectKind::group, "p1", "ops"}, Role::member);
  cr_expect(site.plan({"1", "anna", {{"g1", "ops"}, {"g2", "ops"}}}).roles.empty());
  site.corp.type = "oidc";
  cr_expect(site.plan({"1", "anna", {{"Ops", "Ops"}}}).roles.empty());
  site.revoke("b1");
  cr_expect(site.plan({"1", "anna", {{"ops", "ops"}}}).roles.empty());
}

Test(admission, a_newcomer_does_not_get_the_name_of_a_stored_user) {
  Organization site;
  site.add({"u1", "anna", "p1", "1", {{"g1", "ops"}}});
  site.bind("b1", {SubjectKind::user, "p1", "anna"}, Role::owner);
  const signin::Admission plan = site.plan({"2", "anna"});
  cr_expect(!plan.stored && plan.name.starts_with("anna~") && plan.roles.empty());
  cr_expect_not(site.plan({"1", "anna", {{"g1", "ops"}}}).changesUser);
  cr_expect(site.plan({"1", "anna"}).changesUser);
}

Test(admission, the_order_of_groups_is_no_change) {
  const signin::Identity identity = signin::readIdentity(base::parseJson(
      R"({"ID": "1", "Name": "anna", "Groups": [{"ID": "b", "Name": "x"}, {"ID": "a", "Name": "y"},
          {"ID": "b", "Name": "x"}, {"ID": "c", "Name": "\u001b[2J"}]})"));
  cr_expect(identity.groups == (std::vector<auth::Group>{{"a", "y"}, {"b", "x"}}));
  cr_expect_any_throw(signin::readIdentity(base::parseJson(R"({"ID": "1", "Name": "a\nb"})")));
}

Test(invitation, it_ends_with_time_use_revocation_and_the_role_of_the_inviter) {
  Organization site;
  site.add({.id = "u1", .name = "olga", .epoch = "e1"});
  site.bind("b1", {SubjectKind::user, "", "olga", "u1"}, Role::owner);
  const signin::Invitation open{
      .id = "i1", .environment = "default", .role = Role::owner, .inviter = "u1", .expires = 100};
  cr_expect(site.accepts(open, 99));
  cr_expect_not(site.accepts(open, 100));
  signin::Invitation used = open, tooHigh = open;
  used.use = "x";
  tooHigh.role = Role::admin;
  cr_expect_not(site.accepts(used) || site.accepts(tooHigh));
  for (const char* target : {"i1", "b1", "u1", "e1"}) {
    Organization later = site;
    later.revoke(target);
    cr_expect_not(later.accepts(open), "%s", target);
  }
  site.bind("b1", {SubjectKind::user, "", "olga", "u1"}, Role::member);
  cr_expect_not(site.accepts(open));
}

Test(invitation, that_of_a_unix_account_or_a_certificate_ends_with_its_grounds) {
  Organization site;
  site.bind("b1", {SubjectKind::unixGroup, "", "ops"}, Role::owner);
  site.bind("b2", {SubjectKind::unixUser, "", "bob"}, Role::owner);
  signin::Invitation invitation{
      .id = "i1", .environment = "default", .role = Role::viewer, .expires = 100};
  cr_expect(groundsOf(invitation, {.name = "ci", .credential = "f00"}, site.directory) ==
            std::vector<std::string>{"f00"});
  invitation.grounds = groundsOf(invitation, {.name = "unix:olga"}, site.directory);
  site.revoke("b2");
  cr_expect(site.accepts(invitation));
  site.revoke("b1");
  cr_expect_not(site.accepts(invitation));
}
