// Changes of rules, their limits, and their stored form.

#include "operations/alerts/rule.h"

#include <criterion/criterion.h>

#include "base/api_error.h"

using namespace alerts;

namespace {

void postRule(Rules& stored, const std::string& name, std::string_view request) {
  changeRule(stored, name, base::decodeRequest<api::AlertRuleChange>(request));
}

// Returns the status and the message of the error, or nothing.
std::string errorOfChange(Rules& stored, const std::string& name, std::string_view request) {
  try {
    postRule(stored, name, request);
  } catch (const base::ApiError& error) {
    return std::to_string(error.status()) + " " + error.what();
  }
  return {};
}

}  // namespace

Test(rule, all_built_in_rules_are_enabled) {
  const Rules all = withBuiltIns({});
  cr_expect_eq(all.size(), 18U);
  for (const auto& [name, rule] : all) cr_expect(rule.isEnabled, "%s", name.c_str());
  cr_expect_eq(base::encodeJson(shownRule("cpu", all.at("cpu"))),
               R"({"Name":"cpu","Description":"A node uses over 90% of its CPU.","BuiltIn":true,)"
               R"("Enabled":true,"Metric":"cpu","Above":90,"For":"15m","Filter":""})");
}

Test(rule, what_the_api_shows_can_be_posted_back) {
  Rules stored;
  for (const auto& [name, rule] : withBuiltIns({}))
    postRule(stored, name, base::encodeJson(shownRule(name, rule)));
  cr_expect(stored == withBuiltIns({}));
}

Test(rule, a_change_keeps_the_other_settings_and_a_removal_resets_them) {
  Rules stored;
  postRule(stored, "disk", R"({"Above":80})");
  postRule(stored, "disk", R"({"Enabled":false})");
  cr_expect(stored.at("disk") == (Rule{false, "disk", 80, seconds(60)}));
  removeRule(stored, "disk");
  removeRule(stored, "disk");
  cr_expect(stored.empty());
  cr_expect_throw(removeRule(stored, "other"), base::ApiError);
}

Test(rule, bad_changes_are_refused) {
  struct Row {
    std::string name, request, error;
  };
  const Row rows[] = {
      {"disk", "[]", "400 the body"},
      {"disk", "{", "400 the body"},
      {"disk", R"({"Enabled":"no"})", "400 Enabled"},
      {"disk", R"({"Above":0})", "400 Above"},
      {"disk", R"({"Above":100})", "400 Above"},
      {"disk", R"({"Above":80.5})", "400 Above"},
      {"disk", R"({"Above":"80"})", "400 Above"},
      {"disk", R"({"For":"soon"})", "400 For"},
      {"disk", R"({"For":300})", "400 For"},
      {"disk", R"({"For":"-5m"})", "400 For"},
      {"disk", R"({"For":"366d"})", "400 For"},
      {"disk", R"({"Metric":"cpu"})", "400 rule disk watches"},
      {"cpu", R"({"Filter":"service=web"})", "400 rule cpu watches"},
      {"cpu", R"({"Filter":"color=red"})", "400 Filter"},
      {"cpu", R"({"Filter":"node="})", "400 Filter"},
      {"cpu", R"({"Filter":"node=a\nb"})", "400 Filter"},
      {"cpu", R"({"Filter":"node=)" + std::string(300, 'a') + "\"}", "400 Filter"},
      {"node-down", R"({"Above":5})", "400 rule node-down has no threshold"},
      {"new", R"({"Enabled":false})", "404 no such"},
      {"new", R"({"Metric":"cpu"})", "400 Above"},
      {"new", R"({"Metric":"heat","Above":5})", "400 Metric"},
      {"new", R"({"Metric":"disk","Above":5,"Filter":"label=a"})", "400 the metric disk"},
      {"<b>", "{}", "400 a rule's name"},
      {std::string(65, 'a'), "{}", "400 a rule's name"},
      {"all", "{}", "400 a rule must not"}};
  for (const Row& row : rows) {
    Rules stored;
    const std::string error = errorOfChange(stored, row.name, row.request);
    cr_expect(error.starts_with(row.error), "%s: %s", row.request.c_str(), error.c_str());
    cr_expect(stored.empty());
  }
}

Test(rule, the_number_of_custom_rules_is_limited) {
  Rules stored;
  const char* request = R"({"Metric":"cpu","Above":5})";
  for (int i = 0; i < 100; i++) postRule(stored, std::to_string(i), request);
  cr_expect(errorOfChange(stored, "more", request).starts_with("400 the cluster already"));
  cr_expect_eq(errorOfChange(stored, "5", request), "");
  cr_expect_eq(errorOfChange(stored, "cpu", request), "");
}

Test(rule, stored_rules_are_read_back_and_invalid_ones_are_skipped) {
  Rules stored;
  postRule(stored, "web", R"({"Metric":"memory","Above":80,"For":"90s","Filter":"label=a=b"})");
  cr_expect_eq(encodeRules(stored), R"([{"Name":"web","Enabled":true,"Metric":"memory","Above":80,)"
                                    R"("For":"1m30s","Filter":"label=a=b"}])");
  cr_expect(decodeRules(encodeRules(stored)) == stored);
  for (const char* text : {"", "{}", "[1]", R"([{"Name":"later","Metric":"gpu","Above":5}])"})
    cr_expect(decodeRules(text).empty(), "%s", text);
}

Test(rule, a_text_is_cut_between_characters) {
  cr_expect_eq(boundedText("a\nb", 3), "a b");
  cr_expect_eq(boundedText("a\xC3\xA4", 2), "a");
}

Test(rule, stored_rules_gain_the_later_built_in_ones) {
  const Rules all = withBuiltIns(decodeRules(R"([{"Name":"cpu","Enabled":false}])"));
  cr_expect_not(all.at("cpu").isEnabled);
  cr_expect(all.at("container-unhealthy").isEnabled);
}

Test(rule, a_custom_rule_outlasts_a_later_built_in_one_of_its_name) {
  const std::string stored = R"([{"Name":"container-unhealthy","Enabled":true,"Metric":"cpu",)"
                             R"("Above":50,"For":"1m","Filter":"container=*"}])";
  const Rules rules = decodeRules(stored);
  cr_expect_eq(encodeRules(rules), stored);
  const Rule rule = withBuiltIns(rules).at("container-unhealthy");
  cr_expect(
      base::encodeJson(shownRule("container-unhealthy", rule)).contains(R"("BuiltIn":false)"));
}
