// From Compose's output to a file for `docker buildx bake`, and the output of a build.

#include <criterion/criterion.h>

#include "base/api_error.h"
#include "test/texts.h"
#include "workloads/apps/model/bake_file.h"
#include "workloads/apps/model/build.h"
#include "workloads/apps/model/json_edit.h"

namespace {

// Returns the target of a member's build, or the refusal. The Compose file is in app/, and app/link
// leads out of the repository.
std::string bakeTarget(const std::string& members, bool isPreview = false) {
  const auto resolve = [](const std::string& path) {
    return path.starts_with("app/link") ? std::nullopt : std::optional(path);
  };
  try {
    const apps::BakeFile file =
        apps::bakeFileOf({{"web", "{" + members + "}"}}, {"shop", "app", "t", resolve, isPreview});
    return apps::jsonText(apps::JsonEdit(file.json)["target.web"]);
  } catch (const base::ApiError& error) {
    return std::to_string(error.status()) + " " + error.what();
  }
}

}  // namespace

Test(project_builds, a_service_with_an_image_is_built_only_on_request) {
  const std::string json = R"({"secrets":{"npm":{},"db":{}},"services":{
      "api":{"build":{},"image":"api"},"cron":{"build":{},"image":"c","pull_policy":"build"},
      "web":{"build":{"secrets":[{"source":"npm"},{"source":"db"}]},"secrets":[{"source":"db"}]},
      "worker":{"image":"api:latest"}}})";
  for (const bool buildsAll : {false, true}) {
    const apps::ProjectBuilds builds = apps::takeBuilds("shop", json, buildsAll);
    std::string users;
    for (const apps::ServiceBuild& build : builds.services) {
      for (const std::string& each : build.users) users.append(each).append(" ");
    }
    cr_expect_eq(users, buildsAll ? "api worker cron web " : "cron web ");
    const apps::JsonEdit model(builds.json);
    cr_expect(model["services.web.build"].IsNull());
    cr_expect_eq(apps::jsonText(model["secrets"]), R"({"db":{}})");
  }
}

Test(project_builds, a_revision_keeps_no_secret_that_only_builds_use) {
  apps::Source source;
  source.composeFiles = {"compose.yaml"};
  source.files = {{"compose.yaml", R"(
services:
  web: {image: "web:$TAG", env_file: both, volumes: ["./site:/site"], build: {secrets: [a, c, d, e, ofTask]}}
  tool: {profiles: [tools], secrets: [ofTask], build: {secrets: [{source: b}]}}
secrets: {a: {file: token}, b: {environment: TOKEN}, c: {environment: TAG}, d: {file: both},
          e: {file: site/key}, ofTask: {file: password}})"},
                  {"token", "1"},
                  {"both", "A=2"},
                  {"site/key", "3"},
                  {"password", "4"}};
  source.environment = {{"TOKEN", "5"}, {"TAG", "6"}};
  apps::Source expected = source;
  expected.files["token"].clear();
  expected.environment.erase("TOKEN");
  apps::forgetBuildSecrets("shop", "{}", source);
  cr_expect(source == expected);
}

Test(project_builds, a_built_image_runs_only_on_its_platform) {
  apps::StackSpecs specs;
  specs.services["shop_web"] = "{}";
  apps::useBuiltImage("shop", {"web", "{}", "", {"web"}}, {"i:1", "linux/arm64/v8"}, specs);
  const apps::JsonEdit spec(specs.services["shop_web"]);
  cr_expect_eq(apps::plainText(spec["TaskTemplate.ContainerSpec.Image"]), "i:1");
  cr_expect_eq(apps::plainText(spec["TaskTemplate.Placement.Platforms"]),
               R"([{"Architecture":"arm64","OS":"linux"}])");
}

Test(bake_file, keys_are_mapped_and_text_is_no_template) {
  const char* cases[][2] = {
      {"", R"("tags":["drover.invalid/shop/web:t-0"])"},
      {R"("context":".")", R"("context":"source/app","dockerfile":"../app/Dockerfile")"},
      {R"("context":"..","dockerfile":"ci/D")", R"("context":"source/","dockerfile":"ci/D")"},
      {R"("additional_contexts":{"l":"../lib"})", R"("contexts":{"l":"source/lib"})"},
      {R"("secrets":[{"source":"s","target":"npm"}])", R"("secret":["id=npm,src=secrets/0"])"},
      {R"("args":{"A":"${X} %{if} $Y","UNSET":null})", R"("args":{"A":"$${X} %%{if} $Y"})"},
      {R"("labels":{"${k}":"$${v}"})", R"("labels":{"$${k}":"$$${v}"})"},
      {R"("dockerfile_inline":"FROM ${B}")", R"("dockerfile-inline":"FROM $${B}")"},
      {R"("extra_hosts":["a=::1"])", R"("extra-hosts":{"a":"::1"})"}};
  for (const auto& [build, part] : cases)
    cr_expect(test::holds(bakeTarget(build), part), "%s: %s", build, bakeTarget(build).c_str());
}

Test(bake_file, a_build_reads_nothing_outside_of_the_repository) {
  for (const char* build :
       {R"("context":"../..")", R"("context":"/etc")", R"("context":"~/x")", R"("context":"link")",
        R"("context":"cwd://x")", R"("context":"https://git.example.com/x.git")",
        R"("dockerfile":"../../secrets/0")", R"("dockerfile":"link/Dockerfile")",
        R"("additional_contexts":{"a":"../.."})",
        R"("additional_contexts":{"a":"oci-layout:///x"})",
        R"("additional_contexts":{"a":"service:db"})", R"("cache_from":["type=local,src=/x"])",
        R"("secrets":[{"source":"s","target":"a,src=/x"}])", R"("ssh":["default"])",
        R"("privileged":true)", R"("unknown":"x")"})
    cr_expect(bakeTarget(build).starts_with("400 service web: build"), "%s", build);
}

Test(bake_file, a_preview_has_its_own_cache_mounts) {
  for (const char* build : {R"("args":{"BUILDKIT_CACHE_MOUNT_NS":""})",
                            R"("dockerfile_inline":"# syntax=docker/dockerfile:1\nFROM a")"})
    cr_expect(test::holds(bakeTarget(build, true), R"("BUILDKIT_CACHE_MOUNT_NS":"shop")"), "%s",
              build);
  for (const char* build :
       {R"("network":"host")", R"("args":{"BUILDKIT_SYNTAX":"x"})",
        R"("dockerfile_inline":"#SYNTAX = x")", R"("dockerfile_inline":"// syntax=x")",
        R"("dockerfile_inline":"{\"syntax\":\"x\"}")",
        R"("dockerfile_inline":"# syntax=docker/dockerfile-x")"})
    cr_expect(bakeTarget(build, true).starts_with("400 service web: build"), "%s", build);
}

Test(bake_file, a_linked_dockerfile_never_loses_its_ignore_file) {
  using Paths = std::set<std::string>;
  const auto pathsRead = [](const std::map<std::string, std::string>& links, const Paths& files) {
    apps::BakeOptions options{"shop", "", "t", [&links](const std::string& path) {
                                return std::optional(links.contains(path) ? links.at(path) : path);
                              }};
    options.hasFile = [&files](const std::string& path) { return files.contains(path); };
    const auto paths = apps::bakeFileOf({{"web", R"({"dockerfile":"prod"})"}}, options).paths;
    return Paths(paths.begin(), paths.end());
  };
  std::map<std::string, std::string> links{{"prod", "base"}};
  cr_expect(pathsRead(links, {}).contains("base"));
  for (const Paths& files : {Paths{"prod.dockerignore"}, Paths{"base.dockerignore"}})
    cr_expect_throw(pathsRead(links, files), base::ApiError);
  links["prod.dockerignore"] = links["base.dockerignore"] = "common";
  const Paths read = pathsRead(links, {"common"});
  cr_expect(read.contains("base.dockerignore") && read.contains("common"));
}

Test(bake_file, the_image_of_another_service_is_its_build_unless_a_stage_has_the_name) {
  const auto contexts = [](const std::string& dockerfile) -> std::string {
    const std::string web = apps::JsonEdit().setText("dockerfile_inline", dockerfile).text();
    const auto resolve = [](const std::string& path) { return std::optional(path); };
    try {
      const apps::BakeFile file = apps::bakeFileOf({{"web", web}, {"a", "{}", "base"}, {"b", "{}"}},
                                                   {"shop", "", "t", resolve, false});
      return apps::jsonText(apps::JsonEdit(file.json)["target.web.contexts"]);
    } catch (const base::ApiError& error) {
      return error.what();
    }
  };
  const char* cases[][2] = {{"# as base \nFROM base:latest", R"({"base":"target:a"})"},
                            {"FROM x\nCOPY --from=shop-b /a /a", R"({"shop-b":"target:b"})"},
                            {"FROM x AS base\nFROM base", "null"},
                            {"FROM base AS base", "rename the stage"},
                            {"FROM base AS one\nfrom x as base", "rename the stage"}};
  for (const auto& [text, part] : cases)
    cr_expect(test::holds(contexts(text), part), "%s: %s", text, contexts(text).c_str());
}

Test(build_output, a_secret_is_hidden_wherever_the_writes_split_it) {
  const std::string_view written = "#1 token hunter22\nERROR: no hunter22\n#2 done\n";
  apps::Redaction redaction;
  redaction.add("hunter22");
  for (size_t split = 0; split <= written.size(); split++) {
    apps::BuildOutput output(redaction);
    output.append(written.substr(0, split));
    const api::BuildLog first = output.read(0);
    output.append(written.substr(split));
    cr_expect_eq(first.text + output.read(first.next).text,
                 "#1 token ***\nERROR: no ***\n#2 done\n");
    cr_expect_eq(output.lastError(), "no ***");
  }
}

Test(build_output, a_color_code_does_not_reveal_a_secret) {
  apps::Redaction redaction;
  redaction.add("supersecret");
  apps::BuildOutput output(redaction);
  output.append("\x1b[31mred\x1b[0m super\x1b[01;31m\x1b[Ksecret\n");
  cr_expect_eq(output.read(0).text, "red ***\n");
}

Test(build_output, a_printed_build_secret_draws_one_warning) {
  apps::Redaction redaction;
  redaction.add("variable");
  redaction.add("hunter22");
  apps::BuildOutput output(redaction, {"hunter22"});
  output.append("variable\n");
  cr_expect(!output.hasPrintedSecret());
  output.append("hunter22\nhunter22\n");
  cr_expect(output.hasPrintedSecret());
  cr_expect_eq(output.read(0).text,
               std::string("***\nWARNING: ") + apps::printedSecretWarning + "\n***\n***\n");
}

Test(build_output, the_last_mebibyte_is_kept_with_its_offsets) {
  apps::BuildOutput output;
  for (int i = 0; i < 2000; i++) output.append(std::string(999, 'x') + "\n");
  const apps::BuildOutput stored = apps::BuildOutput::decode(output.encode());
  const api::BuildLog log = stored.read(0);
  cr_expect(log.text.size() > 900'000 && log.text.size() <= 1 << 20 && log.next == 2'000'000);
  cr_expect_eq(stored.read(1'999'000).text.size(), 1000u);
}

Test(stack_build, a_commit_that_runs_out_of_space_three_times_is_not_tried_again) {
  apps::StackBuild full;
  full.commit = "a";
  full.status = apps::buildOutOfSpaceStatus;
  apps::StackBuild ofOtherCommit = full, lostBuilder = full;
  ofOtherCommit.commit = "b";
  lostBuilder.status = 503;
  cr_expect_geq(apps::deployStatusAfter(full, {full, ofOtherCommit, lostBuilder}), 500);
  cr_expect_lt(apps::deployStatusAfter(full, {full, ofOtherCommit, full}), 500);
  cr_expect_eq(apps::deployStatusAfter(lostBuilder, {full, full}), 503);
}
