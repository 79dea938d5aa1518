#include "workloads/apps/templates/go_template.h"

#include <criterion/criterion.h>

#include <string>
#include <utility>
#include <vector>

#include "test/workloads/apps/templates/refusal.h"

namespace go_template_tests {
namespace {

using Cases = std::vector<std::pair<std::string, std::string>>;

std::string rendered(const std::string& text) {
  const templates::Answers answers{
      {"ON", "true"}, {"DIR", "/srv"}, {"N", "2"}, {"EVIL", "x\nprivileged: true {{.Stack.Name}}"}};
  return templates::renderGoTemplate(text, "a.tpl", answers, "shop");
}

std::string repeated(const std::string& text, size_t count) {
  std::string all;
  while (count-- > 0) all += text;
  return all;
}

void expectRefusals(const Cases& cases) {
  for (const auto& each : cases)
    test::expectTemplateRefusal([&] { rendered(each.first); }, each.second);
}

}  // namespace

Test(go_template, renders_the_subset) {
  const Cases cases = {
      {"a: { b } }}", "a: { b } }}"},
      {"{{.Stack.Name}} {{ 3 }} {{ `a\\` }} {{\"}}\\\"\"}}", "shop 3 a\\ }}\""},
      {"a \r\n{{- /* }} */ -}}\r\n b{{/**/}} c", "ab c"},
      {R"({{if eq .Values.ON "no" "true"}}a{{else}}b{{end}})", "a"},
      {R"({{if .Values.NONE}}a{{else if ne .Values.N "2"}}b{{else}}c{{end}})", "c"},
      {"{{if and .Values.ON (not (or .Values.NONE false))}}a{{end}}", "a"},
      {R"({{if (ne .Values.ON "x") and .Values.NONE}}a{{end}})", "a"},
      {R"({{if eq (printf "%.1s" .Values.DIR) "/"}}a{{end}})", "a"},
      {R"({{contains "sr" .Values.DIR}} {{contains .Values.DIR "/"}})", "true false"},
      {"{{range $i, $e := atoi .Values.N | until}}{{$i}}{{$e}},{{end}}", "00,11,"},
      {"{{range $i := until 2}}{{range $i := until 1}}{{$i}}{{end}}{{$i}}{{end}}", "0001"},
      {"{{range atoi .Values.DIR | until}}a{{else}}b{{end}}", "b"},
      {R"({{printf "%s-%d%%" .Stack.Name 7}})", "shop-7%"},
  };
  for (const auto& [text, expected] : cases)
    cr_expect_eq(rendered(text), expected, "%s gives %s", text.c_str(), rendered(text).c_str());
}

Test(go_template, an_answer_is_printed_as_a_variable) {
  cr_expect_eq(rendered("a: {{.Values.EVIL}}"), "a: ${EVIL}");
  cr_expect_eq(rendered(R"({{or .Values.NONE .Values.EVIL "x"}})"), "${EVIL}");
  expectRefusals({{R"({{printf "%s" .Values.EVIL}})", "computed from an answer"},
                  {R"({{or (printf "%s" (printf "%.9s" .Values.EVIL))}})", "from an answer"},
                  {"{{printf .Values.EVIL}}", "cannot be an answer"}});
}

Test(go_template, an_error_names_the_construct_and_its_line) {
  expectRefusals({
      {"\n\n{{if false}}{{with .Values.N}}{{end}}{{end}}", R"(a.tpl, line 3: "with" is not)"},
      {"{{.Values.N | upper}}", R"("upper" is not supported)"},
      {"{{.Release.Version}}", R"(".Release.Version" is not supported)"},
      {"{{range $i := until 1}}{{end}}{{$i}}", R"("$i" is not supported)"},
      {"\n{{if true}}\n", "line 2: this block has no {{end}}"},
      {"{{end}}", "unexpected {{end}}"},
      {"{{if true}}{{else}}{{else}}{{end}}", "has no {{end}}"},
      {"{{}}", "a value is missing"},
      {"{{ 1", "an action is not closed"},
      {"{{\"a}}", "a string is not closed"},
      {"{{/* a}}", "a comment is not closed"},
      {"{{(1}}", "a parenthesis is not closed"},
      {"{{not 1 2}}", "wrong number of arguments for not"},
      {"{{eq .Values.N 2}}", "different types"},
      {"{{range .Values.N}}{{end}}", "only the result of until"},
      {R"({{printf "%q" 1}})", "printf supports only"},
      {R"({{printf "%"}})", "printf supports only"},
  });
}

Test(go_template, depth_steps_and_output_are_limited) {
  expectRefusals({
      {repeated("{{if true}}", 5000), "more than 32 levels"},
      {"{{if true}}" + repeated("{{else if true}}", 5000), "more than 32 levels"},
      {"{{" + repeated("(", 5000) + "}}", "more than 256 words"},
      {"{{range until 999999999}}{{end}}", "100,000 steps"},
      {"{{range until 999}}" + repeated("x", 999) + "{{end}}", "larger than 512 KiB"},
  });
}

}  // namespace go_template_tests
