// Substitution and .env files. The expected values are those of `docker compose config`.

#include "docker/compose_variables.h"

#include <criterion/criterion.h>

namespace {

std::optional<std::string_view> exampleShell(const std::string& name) {
  if (name == "SET") return "value";
  if (name == "EMPTY") return "";
  return std::nullopt;
}

}  // namespace

Test(compose_variables, each_form_of_substitution_is_expanded) {
  const std::pair<const char*, const char*> cases[] = {
      {"$SET/${SET}x/$NONE.", "value/valuex/."},
      {"$$SET $ $1 $", "$SET $ $1 $"},
      {"${SET:-a},${EMPTY:-a},${NONE:-a}", "value,a,a"},
      {"${SET-a},${EMPTY-a},${NONE-a}", "value,,a"},
      {"${SET:+a},${EMPTY:+a},${NONE:+a}", "a,,"},
      {"${SET+a},${EMPTY+a},${NONE+a}", "a,a,"},
      {"${SET:?why},${EMPTY?why}", "value,"},
      {"${NONE:-${EMPTY:-./$SET}}:/c", "./value:/c"},
      {"${NONE:-{a}}", "{a}"}};
  for (const auto& [text, expected] : cases)
    cr_expect(docker::interpolate(text, exampleShell, 100) == expected, "%s", text);
}

Test(compose_variables, an_invalid_or_excessive_substitution_has_no_result) {
  std::string deep;
  for (int i = 0; i < 1000; i++) deep.insert(0, "${A:-").append("}");
  for (const std::string& each : std::vector<std::string>{"${", "${}", "${1}", "${SET", "${SET:}",
                                                          "${SET/a}", "$SET$SET$SET", deep})
    cr_expect(!docker::interpolate(each, exampleShell, 10), "%s", each.c_str());
}

Test(compose_variables, an_env_file_is_read_as_compose_reads_it) {
  docker::Variables read;
  cr_expect(
      docker::readEnvFile("\xEF\xBB\xBF# comment\r\nexport A = one two # comment\r\n\r\n"
                          "B='$A\\n' # comment\nC=\"$A\\t\\$A\\\"\nnext\"\nD: a#b\nONLY_NAME\n"
                          "SET=file\nE=$SET",
                          exampleShell, read)
          .ok());
  cr_expect((read == docker::Variables{{"A", "one two"},
                                       {"B", "$A\\n"},
                                       {"C", "one two\t$A\"\nnext"},
                                       {"D", "a#b"},
                                       {"SET", "file"},
                                       {"E", "value"}}));
}

Test(compose_variables, a_fault_names_its_line_but_not_its_text) {
  for (const char* each : {"A=1\nhunter2 B=1", "A=1\nB='hunter2", "A=1\nB=${hunter2"}) {
    docker::Variables read;
    const std::string why = docker::readEnvFile(each, exampleShell, read).why();
    cr_expect(why.starts_with("line 2 ") && !why.contains("hunter2"), "%s", why.c_str());
  }
}

Test(compose_variables, values_cannot_grow_without_limit) {
  std::string text = "A=x\n";
  for (int i = 0; i < 64; i++) text += "A=$A$A\n";
  docker::Variables read;
  cr_expect(!docker::readEnvFile(text, exampleShell, read).ok());
}

Test(compose_variables, only_overridden_assignments_are_hidden) {
  cr_expect(docker::hideAssignments("export A=1\nB='\nA=2'\nA\n", {{"A", ""}}) ==
            "export _overridden_A=1\nB='\nA=2'\nA\n");
}
