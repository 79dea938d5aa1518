#include "proxy/guard/guarded_routes.h"

#include <criterion/criterion.h>

#include <algorithm>
#include <string>

#include "access/auth/model/roles.h"
#include "proxy/api/routes.h"
#include "proxy/guard/audit_details.h"

using proxy::GuardedRoute;

Test(guarded_routes, the_table_has_exactly_the_routes_that_non_admins_may_call) {
  size_t found = 0;
  for (const proxy::Route& route : proxy::routes()) {
    const bool isForAdmins = auth::ruleOf(route.action).value_or(auth::ActionRule()).permission ==
                             auth::Permission::admin;
    const bool isListed = proxy::findGuardedRoute(route.method, route.pattern) != nullptr;
    cr_expect_neq(isListed, isForAdmins, "%s %s", std::string(route.method).c_str(),
                  std::string(route.pattern).c_str());
    found += isListed;
  }
  cr_expect_eq(found, proxy::guardedRoutes().size());
}

Test(guarded_routes, a_call_on_a_container_that_does_more_than_view_it_checks_its_protection) {
  for (const proxy::Route& route : proxy::routes()) {
    const GuardedRoute* guarded = proxy::findGuardedRoute(route.method, route.pattern);
    if (!guarded || !route.pattern.starts_with("/containers/{id}")) continue;
    cr_expect_eq(guarded->target == GuardedRoute::Target::container,
                 auth::ruleOf(route.action)->permission != auth::Permission::view, "%s",
                 std::string(route.pattern).c_str());
  }
}

Test(guarded_routes, audit_details_have_no_arguments_or_passwords) {
  const auto ofBody = [](allowlist::Body kind, const char* body) {
    proxy::AuditDetails details;
    proxy::noteBody(details, kind, body);
    return details;
  };
  const proxy::AuditDetails program = {{"Program", "mysql"}}, image = {{"Image", "web:2"}};
  cr_expect(ofBody(allowlist::Body::exec, R"({"cmd":["mysql","-psecret"]})") == program);
  cr_expect(ofBody(allowlist::Body::exec, R"({"Cmd":"mysql -psecret"})") == program);
  cr_expect(ofBody(allowlist::Body::container, R"({"image":"web:2","Cmd":["x"]})") == image);
  cr_expect(ofBody(allowlist::Body::container, R"({"Image":"http://a:secret@b/c"})").empty());
  proxy::AuditDetails pull;
  proxy::notePull(pull, "fromImage=web&tag=2&fromSrc=secret");
  cr_expect(pull == image);
}
