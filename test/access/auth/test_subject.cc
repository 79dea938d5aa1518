#include "access/auth/model/subject.h"

#include <criterion/criterion.h>

#include "test/access/auth/team.h"

using namespace auth;

Test(subject, is_pinned_if_one_known_id_has_the_name) {
  test::Team team;
  team.add({"anna", ""});
  team.add({.id = "Bo",
            .name = "",
            .provider = "G",
            .externalId = "7",
            .groups = {{"1", "acme/ops"}, {"2", "renamed"}}});
  team.add(
      {.id = "cy", .name = "", .provider = "G", .externalId = "8", .groups = {{"3", "renamed"}}});
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"user:anna", "anna"},          {"anna", "anna"},
      {"user:github/bo", "7"},        {"user:github/new", ""},
      {"group:github/ACME/ops", "1"}, {"group:github/renamed", ""},
      {"unix-group:a/b", ""}};
  for (const auto& [text, pinned] : cases) {
    const base::Result<Subject> subject = parseSubject(team.directory, text);
    cr_assert(subject.ok(), "%s: %s", text.data(), subject.why().c_str());
    cr_expect_eq(subject.value().pinned, pinned, "%s", text.data());
  }
  team.directory.set("G", std::optional(Provider{"G", "github", "oidc"}));
  cr_expect(parseSubject(team.directory, "user:github/bo").value().pinned.empty());
  for (const std::string_view text : {"", "user:", "user:bo", "team:github/x", "group:x",
                                      "group:github/", "user:gitlab/x", "unix:a\nb"})
    cr_expect_not(parseSubject(team.directory, text).ok(), "%s", text.data());
}
