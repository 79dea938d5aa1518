// Which files and variables a Compose project needs.

#include "docker/project_search.h"

#include <criterion/criterion.h>

#include "base/api_error.h"

namespace {

using PathList = std::vector<std::string>;
using NameSet = std::set<std::string>;

docker::ProjectOptions optionsWithShell(docker::Variables shell) {
  return {.stack = "My.Shop",
          .directory = "app",
          .variables = [shell = std::move(shell)](const std::string& name) {
            return docker::findVariable(shell, name);
          }};
}

// Returns the files that the search does not request. It sees only those that it has requested.
NameSet unusedFiles(const docker::Files& all, docker::ProjectOptions options) {
  std::vector<docker::FileEntry> entries;
  NameSet unused;
  for (const auto& [path, text] : all) {
    entries.push_back({path, text.size()});
    unused.insert(path);
  }
  docker::ProjectSearch search(std::move(options), [&entries](const std::string& path) {
    return docker::filesWithin(entries, path);
  });
  docker::Files read;
  for (PathList paths; !(paths = search.next(read)).empty();) {
    for (const std::string& each : paths) {
      read[each] = all.at(each);
      unused.erase(each);
    }
  }
  return unused;
}

std::string searchFailure(const docker::Files& files, docker::Variables shell) {
  try {
    docker::searchFiles(files, optionsWithShell(std::move(shell)));
  } catch (const base::ApiError& error) {
    return error.what();
  }
  return "";
}

}  // namespace

Test(project_search, only_files_that_are_referred_to_are_found) {
  const docker::Files all{
      {"app/compose.yaml",
       "include: [../db/db.yml]\nx-common: &common {env_file: [{path: a.env}]}\nservices:\n"
       "  a: {<<: *common, image: $IMAGE, command: $$NO, environment: [PASSED, SET=1],\n"
       "      volumes: ['./conf:/c', './data:/d', 'named:/n', '${PWD}/pwd:/p']}"},
      {"app/.env/bin/python", ""},
      {"app/a.env", ""},
      {"app/conf/x", ""},
      {"app/data/large", std::string(docker::maxProjectBytes, 'x')},
      {"app/named/x", ""},
      {"app/pwd", ""},
      {"db/db.yml", "secrets: {s: {file: pw}}"},
      {"db/pw", ""}};
  cr_expect((unusedFiles(all, optionsWithShell({})) ==
             NameSet{"app/.env/bin/python", "app/data/large", "app/named/x"}));
  const docker::ProjectSearch search = docker::searchFiles(all, optionsWithShell({}));
  cr_expect((search.binds() == PathList{"app/conf", "app/data", "app/pwd"}));
  cr_expect((search.variables() == NameSet{"COMPOSE_PROFILES", "IMAGE", "PASSED", "PWD"}));
}

Test(project_search, paths_are_found_after_the_substitution_of_variables) {
  const docker::Files all{
      {"app/.env", "STAGE=dev\nCONF=./$STAGE.conf"},
      {"app/compose.yaml",
       "include: [{path: ['${STAGE}/a.yml', b.yml], project_directory: inner}]\n"
       "secrets: {s: {file: '${COMPOSE_PROJECT_NAME}.key'}}\nservices:\n"
       "  a: {extends: {file: '${BASE:-base/c.yml}'}, volumes: ['${CONF}:/c:ro']}"},
      {"app/prod/a.yml", "configs: {c: {file: '$STAGE-$INNER'}}"},
      {"app/b.yml", "services: {b: {env_file: $INNER.env}}"},
      {"app/inner/.env", "STAGE=inner\nINNER=own"},
      {"app/inner/prod-own", ""},
      {"app/inner/own.env", ""},
      {"app/base/c.yml", "services: {a: {label_file: $STAGE.labels}}"},
      {"app/base/prod.labels", ""},
      {"app/my_shop.key", ""},
      {"app/prod.conf", ""},
      {"app/dev.conf", ""}};
  cr_expect(unusedFiles(all, optionsWithShell({{"STAGE", "prod"}})) == NameSet{"app/dev.conf"});
}

Test(project_search, variables_that_only_env_files_mention_are_found) {
  const docker::Files all{
      {"app/.env", "A=${IN_DOTENV:-$IN_DEFAULT}\nB='$LITERAL'\nINHERITED\n"},
      {"app/compose.yaml",
       "services: {a: {env_file: [a.env, {path: raw.env, format: raw}]}} # $NO"},
      {"app/a.env", "URL=postgres://app:${IN_ENV_FILE}@db"},
      {"app/raw.env", "A=\"$RAW\nRAW_INHERITED\r\n"}};
  cr_expect((docker::searchFiles(all, optionsWithShell({})).variables() ==
             NameSet{"COMPOSE_PROFILES", "INHERITED", "IN_DEFAULT", "IN_DOTENV", "IN_ENV_FILE",
                     "RAW_INHERITED"}));
}

Test(project_search, the_compose_files_are_selected_as_compose_selects_them) {
  const docker::Files all{
      {"app/.env", "COMPOSE_FILE=compose.yaml:prod.yaml"},
      {"app/compose.yaml", ""},
      {"app/compose.override.yaml", ""},
      {"app/other.env", "COMPOSE_PATH_SEPARATOR=;\nCOMPOSE_FILE=sub/c.yaml;prod.yaml"},
      {"app/prod.yaml", ""},
      {"app/sub/c.yaml", ""}};
  const struct {
    docker::Variables shell;
    PathList composeFiles;
    docker::EnvFiles envFiles;
  } cases[] = {{{}, {"app/compose.yaml", "app/prod.yaml"}, {}},
               {{{"COMPOSE_FILE", "sub/c.yaml"}}, {"app/sub/c.yaml"}, {.outer = "app/.env"}},
               {{{"COMPOSE_ENV_FILES", ".env,other.env"}},
                {"app/sub/c.yaml", "app/prod.yaml"},
                {.named = PathList{"app/.env", "app/other.env"}}},
               {{{"COMPOSE_DISABLE_ENV_FILE", "1"}},
                {"app/compose.yaml", "app/compose.override.yaml"},
                {.named = PathList()}}};
  for (const auto& each : cases) {
    const docker::ProjectSearch search = docker::searchFiles(all, optionsWithShell(each.shell));
    cr_expect(search.composeFiles() == each.composeFiles && search.envFiles() == each.envFiles);
  }
  docker::ProjectOptions named = optionsWithShell({{"COMPOSE_FILE", "prod.yaml"}});
  named.composeFiles = {"app/sub/c.yaml"};
  cr_expect(unusedFiles(all, named).size() == all.size() - 1);
}

Test(project_search, a_selected_file_must_exist) {
  const docker::Files all{{"app/compose.yaml", ""}};
  cr_expect(searchFailure(all, {{"COMPOSE_FILE", "prod.yaml"}}) ==
            "the COMPOSE_FILE entry app/prod.yaml does not exist");
  cr_expect(searchFailure(all, {{"COMPOSE_ENV_FILES", "a.env"}}) ==
            "the env file app/a.env does not exist");
  cr_expect(searchFailure(all, {{"COMPOSE_FILE", "/app/compose.yaml"}})
                .starts_with("COMPOSE_FILE names /app/compose.yaml, which is outside"));
  cr_expect(
      searchFailure({{"app/.env", "A B\nCOMPOSE_FILE=c.yaml"}}, {}).starts_with(".env: line 1"));
}

Test(project_search, an_env_file_in_utf16_is_refused_with_its_name) {
  for (const std::string name : {".env", "a.env"}) {
    const docker::Files all{{"app/compose.yaml", "services: {a: {env_file: a.env}}"},
                            {"app/" + name, "\xFF\xFE"}};
    cr_expect(searchFailure(all, {}).starts_with(name + " is in UTF-16"));
  }
}

Test(project_search, an_env_file_in_latin1_is_left_to_compose) {
  const docker::Files all{{"app/compose.yaml", "services: {a: {image: $A}}"},
                          {"app/.env", "A=\xE9"}};
  cr_expect(docker::searchFiles(all, optionsWithShell({})).variables().contains("A"));
}

Test(project_search, an_optional_env_file_that_may_exist_elsewhere_causes_a_warning) {
  auto warningsFor = [](const std::string& path) {
    const docker::Files all{{"app/compose.yaml", "services: {a: {env_file: [{path: '" + path +
                                                     "', required: false}]}}"},
                            {"app/prod.env", ""}};
    return docker::searchFiles(all, optionsWithShell({{"STAGE", "prod"}})).warnings().size();
  };
  cr_expect(warningsFor("$STAGE.env") == 0 && warningsFor("local.env") == 0);
  cr_expect(warningsFor("$STAGE.local") == 1 && warningsFor("/etc/a") == 1 &&
            warningsFor("~/a") == 1);
}

Test(project_search, cycles_end_and_includes_cannot_multiply_without_limit) {
  docker::Files all{{"app/compose.yaml",
                     "include: [compose.yaml]\nservices: {a: {extends: {file: compose.yaml}}}"}};
  cr_expect(searchFailure(all, {}).empty());
  all["app/compose.yaml"] = "include: [0.yml]";
  for (int i = 0; i < 40; i++) {
    const std::string next = std::to_string(i + 1) + ".yml";
    all["app/" + std::to_string(i) + ".yml"] =
        std::string("include: [").append(next).append(", ").append(next) + "]";
  }
  cr_expect(searchFailure(all, {}).starts_with("the stack's includes and variables expand"));
}
