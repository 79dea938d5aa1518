#include <criterion/criterion.h>

#include <string>
#include <utility>
#include <vector>

#include "base/yaml_tree.h"
#include "test/workloads/apps/templates/refusal.h"
#include "workloads/apps/templates/answers.h"
#include "workloads/apps/templates/format.h"

namespace importer_tests {
namespace {

using templates::dokployFormat, templates::portainerFormat, templates::rancherFormat;
using templates::Question;

std::string variablesOf(const std::vector<Question>& questions) {
  std::string names;
  for (const Question& each : questions) names += (names.empty() ? "" : " ") + each.variable;
  return names;
}

base::YamlNode lastComposeFile(const docker::ComposeProject& project) {
  return base::parseYamlFile(project.files.at(project.composeFiles.back()), "file");
}

docker::Files blueprint(const std::string& toml) {
  return {{"template.toml", toml},
          {"docker-compose.yml",
           "{services: {web: {image: a}}, networks: {dokploy-network: {external: true}}}"}};
}

const char* const notesBlueprint = R"(
[variables]
site = "${domain}"
secret = "${password:24}"
db_user = "notes"
unused = "${uuid}"
url = "db://${db_user}:${secret}@db"
[config]
env = ["URL=${url}", "# comment", "SALT='a-${hash:4}'", "COPY=${URL} # same", "MAIL=", "TZ=${TZ:-UTC}"]
[[config.domains]]
serviceName = "web"
port = 8_080
host = "api.${site}"
path = "/v1"
[[config.domains]]
serviceName = "gone"
host = "${site}"
[[config.mounts]]
filePath = "/conf/app.ini"
content = "key=${secret} home=${HOME}"
[[config.mounts]]
)";

std::vector<templates::Template> portainerCatalog(const std::string& entries,
                                                  docker::Files files = {}) {
  files["templates.json"] = R"({"version": "3", "templates": [)" + entries + "]}";
  return templates::readPortainerCatalog(files);
}

}  // namespace

Test(rancher_format, asks_the_questions_and_renders_the_template) {
  const docker::Files files{
      {"rancher-compose.yml",
       "\xEF\xBB\xBF.catalog:\r\n  version: v2\r\n  upgrade_from: '>=1'\r\n"
       "  questions: [{variable: TAG}]\r\n"},
      {"docker-compose.yml.tpl", "web:\n  image: {{.Stack.Name}}:{{.Values.TAG}}"}};
  const templates::Definition definition = rancherFormat.define(files);
  cr_expect(definition.version == "v2" && definition.upgradeFrom == ">=1");
  cr_expect_eq(variablesOf(definition.questions), "TAG");
  const docker::ComposeProject project = rancherFormat.render(files, {{"TAG", "1\nx: y"}}, "shop");
  cr_expect(project.isRancher && project.files.contains("rancher-compose.yml"));
  cr_expect_eq(project.files.at(project.composeFiles.front()), "web:\n  image: shop:${TAG}");
  cr_expect_eq(project.variables.at("TAG"), "1\nx: y");
}

Test(rancher_format, a_broken_version_is_refused) {
  const std::vector<std::pair<docker::Files, std::string>> cases = {
      {{{"rancher-compose.yml", ""}}, "docker-compose.yml is missing"},
      {{{"rancher-compose.yml", "a: b"}, {"docker-compose.yml", ""}}, "no .catalog.version"},
      {{{"docker-compose.yml.tpl", "{{template \"a\"}}"}}, "docker-compose.yml.tpl, line 1"}};
  for (const auto& each : cases)
    test::expectTemplateRefusal([&] { rancherFormat.define(each.first); }, each.second);
}

Test(dokploy_format, the_values_that_are_used_become_questions) {
  const std::vector<Question> asked = dokployFormat.define(blueprint(notesBlueprint)).questions;
  cr_assert_eq(variablesOf(asked), "site db_user secret SALT_hash MAIL TZ");
  cr_expect(asked[0].type == Question::Type::hostname && asked[0].isRequired);
  cr_expect(asked[1].defaultAnswer == "notes" && asked[5].defaultAnswer == "UTC");
  cr_expect(asked[2].generator == Question::Generator::alphanumeric && asked[2].length == 24);
}

Test(dokploy_format, renders_variables_routes_and_files_without_expanding_answers) {
  const docker::Files files = blueprint(notesBlueprint);
  const templates::Answers answers = templates::completeAnswers(
      dokployFormat.define(files).questions,
      {{"site", "example.com"}, {"secret", "${site}\""}, {"SALT_hash", "beef"}}, {});
  const docker::ComposeProject project = dokployFormat.render(files, answers, "shop");
  cr_expect_eq(project.variables.at("URL"), "db://notes:${site}\"@db");
  cr_expect_eq(project.variables.at("COPY"), project.variables.at("URL"));
  cr_expect_eq(project.variables.at("SALT"), "a-beef");
  cr_expect_eq(project.files.at("files/conf/app.ini"), "key=${site}\" home=${HOME}");

  const base::YamlNode added = lastComposeFile(project);
  const base::YamlNode& routes = added["services"]["web"]["labels"];
  cr_expect_eq(routes["io.drover.lb.shop-1.host"].text, "${DROVER_ROUTE_1_host}");
  cr_expect_eq(project.variables.at("DROVER_ROUTE_1_host"), "api.example.com");
  cr_expect_eq(project.variables.at("DROVER_ROUTE_1_port"), "8080");
  cr_expect_eq(added["networks"]["dokploy-network"]["external"].text, "false");
  cr_expect(project.warnings.size() == 1 && test::holds(project.warnings[0], "\"gone\""));
}

Test(dokploy_format, a_token_depends_only_on_the_answers) {
  const docker::Files files = blueprint(R"(
variables = {key = "${jwt:16}", claims = '{"exp": ${timestamps:2030-01-01T00:00:00Z}}'}
config.env = {TOKEN = "${jwt:key:claims}", NOW = "${timestamp}"})");
  cr_expect_eq(variablesOf(dokployFormat.define(files).questions), "key install_time");
  const docker::Variables variables =
      dokployFormat.render(files, {{"key", "k"}, {"install_time", "5"}}, "shop").variables;
  cr_expect_eq(variables.at("NOW"), "5000");
  cr_expect_eq(variables.at("TOKEN"),
               "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9."
               "eyJpc3MiOiJkb2twbG95IiwiaWF0Ijo1LCJleHAiOjE4OTM0NTYwMDB9.Uc4sZOMk-"
               "G6qNw9g5n4IYmA8cYHWIE3QgsIjKMNPacE");
}

Test(dokploy_format, bad_input_is_refused) {
  std::string deepKey = "a", chain = "config.env.A = '${v0}'\n[variables]\n", bomb = chain;
  for (int i = 0; i < 20; i++) {
    const std::string name = "v" + std::to_string(i), next = "${v" + std::to_string(i + 1) + "}";
    deepKey += ".'a'";
    chain.append(name).append(" = '").append(next).append("'\n");
    if (i >= 12) continue;
    bomb.append(name).append(" = 'x");
    for (int copy = 0; copy < 9; copy++) bomb += next;
    bomb += "'\n";
  }
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"\n[config", "template.toml, line 2"},
      {deepKey + " = 1", "more than 16 levels"},
      {chain, "nested more than 16 levels"},
      {bomb, "more than 1 MiB"},
      {"config.env.A = '${password:99999}'", "more than 4096 characters"},
      {"config.env.A = '${timestamps:soon}'", "is not a time"},
      {"variables.p = '[]'\nconfig.env.A = '${jwt:s:p}'", "not a JSON object"},
      {"config.mounts = [{filePath = '../code/.env'}]", "is not below"}};
  for (const auto& each : cases) {
    test::expectTemplateRefusal([&] { dokployFormat.render(blueprint(each.first), {}, "shop"); },
                                each.second);
  }
}

Test(dokploy_catalog, a_broken_template_does_not_hide_the_others) {
  const std::vector<templates::Template> found = templates::readDokployCatalog(
      {{"blueprints/bad/meta.json", "{"},
       {"blueprints/notes/meta.json",
        R"({"name": "Notes", "version": "1.2", "logo": "n.svg", "tags": ["text"]})"},
       {"blueprints/notes/n.svg", ""},
       {"blueprints/notes/docker-compose.yml", ""},
       {"blueprints/notes/template.toml", ""}});
  cr_assert_eq(found.size(), 2);
  cr_expect(test::holds(found[0].error, "meta.json"));
  cr_expect(found[1].title == "Notes" && found[1].category == "text");
  cr_expect_eq(found[1].icon, "blueprints/notes/n.svg");
  cr_expect_eq(dokployFormat.define(found[1].versions.at(0).files).version, "1.2");
  cr_expect(templates::readDokployCatalog({{"templates/a/config.yml", ""}}).empty());
}

Test(portainer_catalog, a_container_becomes_a_service) {
  const auto found = portainerCatalog(R"({"type": 1, "title": "My DB!", "image": "db",
    "registry": "r.example", "command": "echo $HOME", "ports": ["5432/tcp"],
    "volumes": [{"container": "/var/db"}, {"container": "/c", "bind": "/etc/c", "readonly": true}],
    "env": [{"name": "db.password"}, {"name": "FIXED", "default": "1", "preset": true},
            {"name": "MODE", "select": [{"value": "a"}, {"value": "b", "default": true}]}]})");
  cr_assert_eq(found.at(0).name, "my-db");
  const docker::Files& files = found[0].versions.at(0).files;
  const std::vector<Question> asked = portainerFormat.define(files).questions;
  cr_assert_eq(variablesOf(asked), "db_password MODE");
  cr_expect(asked[0].type == Question::Type::password && asked[1].defaultAnswer == "b");

  const docker::ComposeProject project = portainerFormat.render(files, {{"MODE", "a"}}, "shop");
  const base::YamlNode top = lastComposeFile(project);
  const base::YamlNode& service = top["services"]["app"];
  cr_expect(service["image"].text == "r.example/db" && service["command"].text == "echo $$HOME");
  cr_expect_eq(service["environment"]["db.password"].text, "${db_password}");
  cr_expect_eq(service["volumes"].items.at(0).text, "var-db:/var/db");
  cr_expect_eq(service["volumes"].items.at(1).text, "/etc/c:/c:ro");
  cr_expect(top["volumes"].has("var-db") && project.variables.at("FIXED") == "1");
}

Test(portainer_catalog, a_stack_needs_its_file_in_the_catalog) {
  const auto found = portainerCatalog(
      R"({"type": 2, "title": "A", "repository": {"url": "own", "stackfile": "a/stack.yml"}},
         {"type": 3, "title": "A", "repository": {"url": "own.git", "stackfile": "b.yml"}},
         {"type": 3, "title": "A", "repository": {"url": "other", "stackfile": "b.yml"}},
         {"type": 1, "platform": "windows"}, {"type": 4})",
      {{"a/stack.yml", "services: {web: {env_file: web.env}}"}, {"a/web.env", ""}, {"b.yml", ""}});
  cr_assert_eq(found.size(), 5);
  const auto project = portainerFormat.render(found[0].versions.at(0).files, {}, "shop");
  cr_expect(project.composeFiles.at(0) == "a/stack.yml" && project.files.size() == 2);
  cr_expect(found[1].name == "a-compose" && found[1].error.empty());
  cr_expect(found[2].name == "a-compose.2" && test::holds(found[2].error, "not in this catalog"));
  cr_expect(test::holds(found[3].error, "Windows") && test::holds(found[4].error, "types"));
}

Test(portainer_catalog, another_version_is_reported) {
  cr_expect(templates::readPortainerCatalog({}).empty());
  cr_expect(test::holds(templates::readPortainerCatalog({{"templates.json", "[]"}}).at(0).error,
                        "version"));
}

}  // namespace importer_tests
