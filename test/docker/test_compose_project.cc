// Which files and variables a Compose project needs.

#include "docker/compose_project.h"

#include <criterion/criterion.h>

Test(compose_project, a_path_cannot_leave_the_root) {
  cr_expect(docker::resolvePath("a/b", "./../c//d") == "a/c/d");
  cr_expect(!docker::resolvePath("a", "../../c") && !docker::resolvePath("a", "/etc"));
}

Test(compose_project, only_files_that_are_referred_to_are_found) {
  const docker::Files all{
      {"app/compose.yaml",
       "include: [../db/db.yml]\nx-common: &common {env_file: [{path: a.env}]}\nservices:\n"
       "  a: {<<: *common, image: $IMAGE, command: $$NO, environment: [PASSED, SET=1],\n"
       "      volumes: ['./conf:/c', './data:/d', 'named:/n']}"},
      {"app/a.env", ""},
      {"app/conf/x", ""},
      {"app/data/large", std::string(docker::maxProjectBytes, 'x')},
      {"app/named/x", ""},
      {"db/db.yml", "secrets: {s: {file: pw}}"},
      {"db/pw", ""}};
  docker::ProjectSearch search({"app/compose.yaml"}, {}, [&](const std::string& path) {
    std::vector<docker::FileEntry> found;
    for (const auto& [name, text] : all) {
      if (docker::isWithin(name, path)) found.push_back({name, text.size()});
    }
    return found;
  });
  docker::Files read, expected = all;
  for (std::vector<std::string> paths; !(paths = search.next(read)).empty();) {
    for (const std::string& each : paths) read[each] = all.at(each);
  }
  expected.erase("app/data/large");
  expected.erase("app/named/x");
  cr_expect(read == expected && search.tooLarge() == std::vector<std::string>{"app/data"});
  cr_expect((search.variables() == std::set<std::string>{"IMAGE", "PASSED"}));
}
