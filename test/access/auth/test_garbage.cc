#include "access/auth/model/garbage.h"

#include <criterion/criterion.h>

#include "test/access/auth/team.h"

using namespace auth;
using test::Team;
using Keys = std::vector<std::string>;

namespace {

constexpr int64_t muchLater = test::teamNow + revocationsKept + 1;

Keys spent(const Team& team, int64_t now) {
  return spentRevocations(team.directory, now,
                          [](const std::string& id) { return id == "invitation"; });
}

}  // namespace

Test(garbage, a_removed_user_takes_its_bindings_along) {
  Team team;
  team.add({"anna", ""});
  team.bind("anna", "D", Role::member);
  team.bind("not-received-yet", "D", Role::member);
  cr_expect(revokedObjects(team.directory, muchLater).empty());
  team.revoke("anna");
  cr_expect(revokedObjects(team.directory, test::teamNow) ==
            (Keys{"access/binding/binding-1", "access/user/anna"}));
}

Test(garbage, a_revocation_outlives_its_target) {
  Team team;
  team.add({"anna", ""});
  team.revoke(team.bind("anna", "D", Role::member));
  team.revoke("epoch-anna");
  team.revoke("invitation");
  const std::string ofSerial = team.revoke("serial", test::teamNow + 100);
  cr_expect(spent(team, muchLater).empty());
  cr_expect(spent(team, muchLater + 100) == Keys{ofSerial});
  team.directory.set("binding-1", std::optional<Binding>());
  cr_expect(spent(team, test::teamNow + 100).empty());
  cr_expect(spent(team, muchLater) == Keys{"revocation-2"});
}
