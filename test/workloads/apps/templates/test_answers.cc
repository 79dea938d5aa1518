// Reading questions, and checking and completing answers.

#include "workloads/apps/templates/answers.h"

#include <criterion/criterion.h>

#include <string>

#include "base/api_error.h"

namespace {

std::vector<templates::Question> questionsOf(const std::string& yaml, bool isStrict = true) {
  return templates::readQuestions(base::parseYamlFile(yaml, "test"), isStrict);
}

// Returns the answer to the question A that has these further keys, or "error: " and the message.
std::string answerToA(const std::string& keys, const templates::Answers& given,
                      const templates::Answers& previous = {}, bool isStrict = true) {
  try {
    const auto questions = questionsOf("[{variable: A, " + keys + "}]", isStrict);
    return templates::completeAnswers(questions, given, previous).at("A");
  } catch (const base::ApiError& error) {
    return std::string("error: ") + error.what();
  }
}

}  // namespace

Test(answers, are_checked_by_type) {
  const struct {
    std::string keys, answer, expected;  // an error is matched by its start
  } cases[] = {
      {"type: string", "a: b\n${C} \"'", "a: b\n${C} \"'"},
      {"type: string", std::string("a\0b", 3), "error: the answer to A must be UTF-8"},
      {"type: string", "\xC0\x80", "error: the answer to A must be UTF-8"},
      {"type: string", "\xED\xA0\x80", "error: the answer to A must be UTF-8"},
      {"type: string", "\xE2\x82", "error: the answer to A must be UTF-8"},
      {"type: multiline", std::string(65'537, 'x'), "error: the answer to A must be at most 64"},
      {"max: 3", "é€😀", "é€😀"},
      {"type: password, min: 8", "hunter2", "error: the answer to A must be at least 8 char"},
      {"pattern: 'a|b'", "ab", "error: the answer to A must match a|b"},
      {"type: int, min: -1, max: 3", "-1", "-1"},
      {"type: int, max: 3", "40", "error: the answer to A must be at most 3"},
      {"type: int", "1.5", "error: the answer to A must be a whole number"},
      {"type: int, default: 1", "", ""},
      {"type: boolean", "Yes", "true"},
      {"type: boolean", "0", "false"},
      {"type: boolean", "maybe", "error: the answer to A must be true or false"},
      {"type: enum, options: [x, y]", "z", "error: the answer to A must be one of x, y"},
      {"type: enum, options: [redirect, 'true']", "True", "true"},
      {"type: enum, options: [redirect, 'true']", "Redirect", "redirect"},
      {"type: enum, options: [mb, MB]", "MB", "MB"},
      {"type: enum, options: [mb, MB]", "Mb", "error: the answer to A must be one of mb, MB"},
      {"type: hostname", "a-1.example.com", "a-1.example.com"},
      {"type: hostname", "a.example,b.example", "error: the answer to A must be a host name"},
      {"required: true, default: x", "", "error: an answer is required for A"}};
  for (const auto& each : cases) {
    const std::string got = answerToA(each.keys, {{"A", each.answer}});
    const bool fails = each.expected.starts_with("error");
    cr_expect(fails ? got.starts_with(each.expected) : got == each.expected, "%s: %.100s",
              each.keys.c_str(), got.c_str());
    if (fails && !each.answer.empty()) cr_expect(!got.contains(each.answer));
  }
}

Test(answers, prefer_given_to_previous_to_default) {
  cr_expect(answerToA("default: d", {{"A", "g"}}, {{"A", "p"}}) == "g");
  cr_expect(answerToA("default: d", {}, {{"A", "p"}}) == "p");
  cr_expect(answerToA("default: d", {}, {{"A", ""}}).empty());
  cr_expect(answerToA("default: d, required: true", {}, {{"A", ""}}) == "d");
  cr_expect(answerToA("type: boolean", {}) == "false");
  cr_expect(answerToA("type: int", {}, {{"A", "p"}}).starts_with("error: the previous answer"));
  cr_expect(
      answerToA("label: a", {{"B", "b"}}).starts_with("error: the template has no question B"));
  cr_expect(templates::completeAnswers({}, {}, {{"OLD", "kept"}}).at("OLD") == "kept");
}

Test(answers, are_generated_once) {
  const std::string first = answerToA("generate: 32", {{"A", ""}});
  cr_expect_eq(first.size(), 32);
  cr_expect(first != answerToA("generate: 32", {}));
  cr_expect(first == answerToA("generate: 32", {{"A", ""}}, {{"A", first}}));

  using Generator = templates::Question::Generator;
  const struct {
    const char* pattern;
    Generator generator;
    bool isConfidential;
  } cases[] = {{"[a-z0-9]{12}", Generator::alphanumeric, true},
               {"[0-9a-f]{12}", Generator::hex, true},
               {"[A-Za-z0-9+/]{16}", Generator::base64, true},
               {".{8}-.{4}-4.{3}-[89ab].{3}-.{12}", Generator::uuid, true},
               {"[12][0-9]{4}", Generator::port, false},
               {"[0-9]+", Generator::unixTime, false}};
  for (const auto& each : cases) {
    const templates::Question question{
        .variable = "A", .pattern = each.pattern, .generator = each.generator, .length = 12};
    cr_expect(!templates::completeAnswers({question}, {}, {}).at("A").empty());
    cr_expect_eq(templates::isConfidential(question), each.isConfidential);
  }
}

Test(questions, mistakes_are_errors_only_if_strict) {
  for (const std::string each :
       {"descrition: x", "type: float", "type: enum", "options: [a]", "required: perhaps",
        "type: int, default: many", "type: enum, options: [a], default: b", "default: [a]",
        "min: 2, max: 1", "pattern: '('", "profile: p", "generate: 4", "type: int, generate: 9",
        "generate: 9, default: a", "generate: 9, min: 10"}) {
    cr_expect(answerToA(each, {}).starts_with("error: question A: "), "%s", each.c_str());
    cr_expect(!answerToA(each, {}, {}, false).starts_with("error"), "%s", each.c_str());
  }
  cr_expect(answerToA("type: int, default: many", {}, {}, false) == "many");
  cr_expect_eq(questionsOf("[{variable: A}, {variable: A}]", false).size(), 1);
  for (const char* each : {"[{variable: A}, {variable: A}]", "[{variable: A=B}]", "[A]", "{a: b}"})
    cr_expect_throw(questionsOf(each), base::ApiError, "%s", each);
}
