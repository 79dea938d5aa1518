// Requests of users and responses of providers.

#include <criterion/criterion.h>

#include "base/api_error.h"
#include "operations/pools/listing.h"

Test(spec, invalid_members_are_refused_with_their_cause) {
  const std::pair<std::string, std::string> cases[] = {
      {R"({"Name":"Web"})", "invalid pool name"},
      {R"({"Size":1})", "unknown member"},
      {R"({"Min":-1})", "whole number"},
      {R"({"Min":11})", "greater than --max"},
      {R"({"Max":1001})", "at most 1000"},
      {R"({"CPU":100})", "percentage"},
      {R"({"Cooldown":"soon"})", "duration"},
      {R"({"Labels":{"io.drover.environment":"prod"}})", "itself"},
      {R"({"Install":{"Package":"drover.deb"}})", "URL"},
      {R"({"Install":{"Package":"https://a:b@example.com/d.deb"}})", "credentials"},
      {R"({"Install":{"Settings":["a=b\nc"]}})", "one line"},
      {"[]", "JSON object"}};
  for (const auto& [request, cause] : cases) {
    pools::Spec spec;
    spec.name = spec.account.provider = "a";
    std::string error;
    try {
      changeSpec(base::decodeRequest<api::PoolSpec>(request), spec);
    } catch (const base::ApiError& refusal) {
      error = refusal.what();
    }
    cr_expect(error.contains(cause), "%s: %s", request.c_str(), error.c_str());
  }
}

Test(listing, only_an_explicit_status_of_the_same_instance_confirms_a_termination) {
  pools::Pool pool;
  pools::Instance& instance = pool.instances.emplace_back();
  instance.name = "a";
  instance.providerId = "1";
  instance.phase = pools::Phase::ready;
  const std::string ended = R"({"Name":"a","ID":"1","Status":"terminated"})";
  const std::pair<std::string, bool> cases[] = {
      {"[" + ended + "]", true},
      {"[]", false},
      {"null", false},
      {"[" + ended + ",7]", false},
      {"[" + ended + R"(,{"Name":"a","ID":"2","Status":"running"}])", false},
      {R"([{"Name":"a","ID":"2","Status":"terminated"}])", false},
      {R"([{"Name":"a","ID":"1","Status":"stopped"}])", false}};
  for (const auto& [list, isConfirmed] : cases) {
    const auto listing = readListing(pool, base::parseJson(R"({"Instances":)" + list + "}"));
    cr_expect_eq(listing && listing->terminated.contains("a"), isConfirmed, "%s", list.c_str());
  }
}
