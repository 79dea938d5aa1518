// What is added to Compose's errors. The messages are those of Compose 2.26.1.

#include "workloads/apps/model/compose_errors.h"

#include <criterion/criterion.h>

Test(compose_errors, an_error_about_a_newer_feature_names_the_version) {
  cr_expect(apps::withComposeVersion("unsupported env_file format \"raw\"", "2.26.1")
                .starts_with(
                    "unsupported env_file format \"raw\"; this node's Compose 2.26.1 is too old"));
  const std::string unknownKey =
      apps::withComposeVersion("(root) Additional property models is not allowed", "2.26.1");
  cr_expect(unknownKey.contains("accepts the file, then this node's Compose 2.26.1 is too old"));
  cr_expect(apps::withComposeVersion("no such service: a", "2.26.1") == "no such service: a");
}

Test(compose_errors, an_error_about_yaml_names_the_file) {
  const std::pair<const char*, std::string> cases[] = {
      {"services: [\n", "yaml: line 1: did not find expected node content"},
      {"a: {b: 1, b: 2}",
       "yaml: unmarshal errors: line 1: mapping key \"b\" already defined at line 1"},
      {"- a", "Top-level object must be a mapping"}};
  for (const auto& [text, error] : cases)
    cr_expect(apps::withYamlFile(error, {{"a.yml", "services: {}"}, {"b.yml", text}},
                                 {"a.yml", "b.yml"}) == "b.yml: " + error,
              "%s", text);
  cr_expect(apps::withYamlFile("validating a.yml: wrong", {{"a.yml", "["}}, {"a.yml"}) ==
            "validating a.yml: wrong");
}
