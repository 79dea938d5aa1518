#include <criterion/criterion.h>

#include "base/api_error.h"
#include "base/fields.h"

namespace {

struct Source {
  std::string url;
  void fields(base::Fields& f) { f("URL", url).required(); }
};

struct Restore {
  std::string to, mode;
  bool isOnly = false;
  std::optional<uint64_t> size;
  std::vector<std::string> names;
  std::map<std::string, std::optional<std::string>> labels;
  std::optional<Source> source;
  base::RawJson at;
  double share = 0;
  void fields(base::Fields& f) {
    f("To", to)("Mode", mode).oneOf("fast safe slow")("Only", isOnly)("Size", size);
    f("Names", names)("Labels", labels)("Source", source)("At", at)("Share", share);
  }
};

struct Deploy {
  std::map<std::string, base::RawJson> variables;
  std::vector<base::RawJson> events;
  void fields(base::Fields& f) { f("Variables", variables)("Events", events); }
};

template <class Request = Restore>
std::string refusalOf(const std::string& body) {
  try {
    base::decodeRequest<Request>(body);
    return "accepted";
  } catch (const base::ApiError& error) {
    return std::to_string(error.status()) + " " + error.what();
  }
}

}  // namespace

Test(fields, a_value_survives_encoding_and_decoding) {
  const std::string json =
      R"({"To":"a","Mode":"safe","Only":true,"Size":0,"Names":["x"],"Labels":{"k":"v","old":null},)"
      R"("Source":{"URL":"u"},"At":[1,{"b":2}],"Share":0.25})";
  cr_expect_eq(base::encodeJson(base::decodeRequest<Restore>(json)), json);
  cr_expect_eq(base::encodeRequest(base::decodeRequest<Restore>(json)), json);
}

Test(fields, a_response_has_the_defaults_and_a_request_does_not) {
  cr_expect_eq(base::encodeJson(Restore()),
               R"({"To":"","Mode":"","Only":false,"Names":[],"Labels":{},"Share":0})");
  cr_expect_eq(base::encodeRequest(Restore()), "{}");
}

// As in Go's encoding/json, which Docker's API uses.
Test(fields, the_case_of_a_member_does_not_matter_and_the_last_one_wins) {
  const auto restore = base::decodeRequest<Restore>(
      R"({"to":"a","TO":"b","names":["x"],"Names":["y"],"labels":{"to":"c"},"Size":null})");
  cr_expect_eq(base::encodeRequest(restore), R"({"To":"b","Names":["y"],"Labels":{"to":"c"}})");
}

Test(fields, an_invalid_request_names_the_member) {
  const std::string valid = "valid members: To Mode Only Size Names Labels Source At Share";
  const std::pair<std::string, std::string> cases[] = {
      {"[]", "the body must be a JSON object"},
      {R"({"To":"a"} {})", "the body must be a JSON object"},
      {R"({"To":1})", "To must be a string"},
      {R"({"Only":"yes"})", "Only must be true or false"},
      {R"({"Size":-1})", "Size must be a whole number, 0 or more"},
      {R"({"Size":1.5})", "Size must be a whole number, 0 or more"},
      {R"({"Names":["a",1]})", "Names must be a list of strings"},
      {R"({"Labels":{"k":1}})", "Labels.k must be a string"},
      {R"({"Mode":"quick"})", R"(Mode must be fast, safe or slow, not "quick")"},
      {R"({"Source":{}})", "Source.URL is required"},
      {R"({"Source":{"Branch":1}})",
       R"(Source has the unknown member "Branch"; valid members: URL)"},
      {R"({"Nmes":[]})",
       R"(the body has the unknown member "Nmes"; did you mean Names? ()" + valid + ")"},
      {"{\"" + std::string(500, 'x') + "\":1}",
       "the body has the unknown member \"" + std::string(80, 'x') + "...\"; " + valid},
      {"{\"At\":" + std::string(100'000, '[') + std::string(100'000, ']') + "}",
       "At is nested too deeply"}};
  for (const auto& [body, why] : cases) {
    const std::string refusal = refusalOf(body);
    cr_expect_eq(refusal, "400 " + why, "%s", refusal.c_str());
  }
  cr_expect_eq(refusalOf(""), "accepted");
}

Test(fields, a_collection_of_any_values_is_named_by_its_own_type) {
  cr_expect_eq(refusalOf<Deploy>(R"({"Variables":["A=1"]})"), "400 Variables must be an object");
  cr_expect_eq(refusalOf<Deploy>(R"({"Events":{}})"), "400 Events must be a list");
}

Test(fields, unknown_members_can_be_warnings) {
  Restore restore;
  std::vector<std::string> warnings;
  base::readRequest(R"({"Other":1,"To":"a"})", base::JsonTypeOf<Restore>::type, &restore,
                    &warnings);
  cr_expect_eq(restore.to, "a");
  cr_expect(warnings == std::vector<std::string>{R"(the unknown member "Other" was ignored)"});
}

Test(fields, a_response_of_another_release_is_read_as_far_as_it_is_known) {
  const auto restore = base::decodeJson<Restore>(
      base::parseJson(R"({"New":1,"To":2,"Mode":"later","Size":"x","Source":{},"Only":true})"));
  cr_expect_eq(base::encodeRequest(restore), R"({"Mode":"later","Only":true,"Source":{}})");
}

Test(fields, invalid_text_in_a_request_is_replaced_as_go_does) {
  const auto decoded = [](const std::string& text) {
    return base::decodeRequest<std::map<std::string, std::string>>(R"({"a":")" + text + "\"}")
        .at("a");
  };
  cr_expect_eq(decoded("caf\xe9 \xf0\x9f\x90"), "caf\uFFFD \uFFFD\uFFFD\uFFFD");
  cr_expect_eq(decoded(R"(\udce9\ud83d-)"), "\uFFFD\uFFFD-");
  cr_expect_eq(decoded(R"(\ud83d\udc11 \\udce9 é€🐑)"), R"(🐑 \udce9 é€🐑)");
}
