#include "access/auth/model/objects.h"

#include <criterion/criterion.h>

#include "test/golden.h"

using namespace auth;

namespace {

template <class T>
std::string storedLine(const catalog::ObjectKind<T>& kind, const T& object) {
  const std::string value = kind.encode(object);
  const std::optional<T> read = kind.decode(object.id, {.value = value});
  cr_expect(read && kind.encode(*read) == value, "%s", value.c_str());
  cr_expect_not(kind.decode(object.id, {.value = "{}"}).has_value());
  return kind.key(object.id) + " " + value + "\n";
}

}  // namespace

Test(objects, keep_their_stored_format) {
  std::string all =
      storedLine(userKind, {"u", "anna", "p", "7", {{"1", "ops"}}, "epoch", "hash", "e", 1, 2});
  all += storedLine(environmentKind, {"e", "dev", {"build"}, {1, 2, 3, 6, 4}, true, 5});
  all += storedLine(
      bindingKind, {"b", {Subject::Kind::group, "p", "ops", "1"}, "e", Role::operator_, "anna", 1});
  all += storedLine(credentialKind, {"c", "u", "epoch", "e", "hash", "anna", 1, 2});
  all += storedLine(providerKind, {"p", "corp", "ldap", R"({"url":"ldaps://corp"})", 1});
  all += storedLine(registryKind, {"r", "e", "docker.io", "name", "password", 1});
  all += storedLine(revocationKind, {"x", "c", "anna", 1, 2});
  all += storedLine(signOutKind, {"y", "c", "anna", 1, 2});
  test::expectGolden("access_objects", all);
}

Test(objects, a_binding_without_an_environment_is_invalid_unless_it_is_for_an_admin) {
  const Binding owner{"b", {Subject::Kind::unixUser, "", "anna"}, "", Role::owner};
  cr_expect_not(bindingKind.decode("b", {.value = bindingKind.encode(owner)}).has_value());
}
