// The paths within a Compose project.

#include "docker/compose_project.h"

#include <criterion/criterion.h>

Test(compose_project, a_path_cannot_leave_the_root) {
  cr_expect(docker::resolvePath("a/b", "./../c//d") == "a/c/d");
  cr_expect(!docker::resolvePath("a", "../../c") && !docker::resolvePath("a", "/etc"));
}

Test(compose_project, the_default_files_are_preferred_in_the_order_of_compose) {
  const std::vector<std::string> found = docker::defaultComposeFiles(
      "a", [](const std::string& path) { return path.contains("docker-compose"); });
  cr_expect(
      (found == std::vector<std::string>{"a/docker-compose.yml", "a/docker-compose.override.yml"}));
}
