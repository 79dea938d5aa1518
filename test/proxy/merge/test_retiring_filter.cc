#include "proxy/merge/retiring_filter.h"

#include <criterion/criterion.h>

Test(retiring_filter, only_compose_does_not_see_a_retiring_container) {
  const auto hides = [](const char* query) {
    return proxy::hidesRetiring(docker::parseFilteredQuery(query).value());
  };
  cr_expect(hides(R"(filters={"label":["com.docker.compose.project=shop"]})"));
  cr_expect(!hides("all=1") && !hides(R"(filters={"label":["tier=web"]})"));

  const auto isRetiring = [](const char* entry) {
    return proxy::isRetiringEntry(docker::JsonObject::parse(entry).value());
  };
  cr_expect(isRetiring(R"({"Id":"aaaaaaaaaaaa0","Names":["/web.retiring.aaaaaaaaaaaa"]})"));
  cr_expect(!isRetiring(R"({"Id":"bbbbbbbbbbbb0","Names":["/web.retiring.aaaaaaaaaaaa"]})"));

  const auto predecessorOf = [](const char* entry) {
    return proxy::predecessorOf(docker::JsonObject::parse(entry).value());
  };
  cr_expect_eq(predecessorOf(R"({"Names":["/web.moving.aaaaaaaaaaaa"]})"), "aaaaaaaaaaaa");
  cr_expect_eq(predecessorOf(R"({"Names":["/web.moving.day"]})"), "");

  const auto event = [](const std::string& id) {
    return R"({"Actor":{"ID":")" + id + R"(","Attributes":{"name":"w.retiring.aaaaaaaaaaaa"}}})" +
           "\n";
  };
  const std::string other = event("bbbbbbbbbbbb0");
  cr_expect_eq(proxy::withoutRetiringEvents(other + event("aaaaaaaaaaaa0") + other), other + other);
}
