// The members of requests to drover's own routes.

#include <criterion/criterion.h>

#include "base/api_error.h"
#include "base/request_members.h"

namespace {

constexpr const char* restoreMembers = "To:text Only:flag Add:map Remove:list At";

std::string refusalOfRequest(const std::string& body) {
  try {
    base::canonicalRequest(body, restoreMembers);
  } catch (const base::ApiError& refused) {
    return std::to_string(refused.status()) + " " + refused.what();
  }
  return {};
}

}  // namespace

// As encoding/json of Go reads them: the later of two wins, and the keys of a map keep their case.
Test(request_members, the_case_of_a_member_does_not_matter) {
  cr_expect(base::canonicalRequest(R"({"to":"a","TO":"b","add":{"to":"c"},"aT":5})",
                                   restoreMembers) == R"({"To":"b","Add":{"to":"c"},"At":5})");
  cr_expect(base::canonicalRequest(R"({"size":1,"other":[]})", "Size ...") ==
            R"({"Size":1,"other":[]})");
}

Test(request_members, an_unknown_member_or_a_wrong_type_is_refused) {
  cr_expect(refusalOfRequest(R"({"Too":"a"})") ==
            R"(400 the body has the unknown member "Too"; valid members: To Only Add Remove At)");
  cr_expect(refusalOfRequest(R"({"to":1})") == "400 To must be a string");
  cr_expect(refusalOfRequest(R"({"Only":"true"})") == "400 Only must be true or false");
  cr_expect(refusalOfRequest(R"({"Add":{"a":1}})") == "400 Add must be an object of strings");
  cr_expect(refusalOfRequest(R"({"Remove":["a",null]})") == "400 Remove must be a list of strings");
  cr_expect_lt(refusalOfRequest("{\"" + std::string(100'000, 'x') + "\":1}").size(), 200);
  cr_expect(refusalOfRequest(R"({"To":null})").empty());
}

Test(request_members, what_is_no_object_is_left_to_the_handler) {
  for (const char* body : {"", "[]", "{", "{} {}"})
    cr_expect(base::canonicalRequest(body, restoreMembers) == body, "%s", body);
}
