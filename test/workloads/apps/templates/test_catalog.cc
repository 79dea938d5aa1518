// Catalogs in Rancher's layout, the native format, and the templates that drover ships.

#include "workloads/apps/templates/catalog.h"

#include <criterion/criterion.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "base/api_error.h"
#include "workloads/apps/templates/answers.h"

namespace {

std::string nativeVersion(const std::string& version) {
  return "x-drover: {version: '" + version + "'}\nservices: {web: {image: web}}\n";
}

// Returns a line for each version: "NAME@VERSION: ERROR".
std::string lintReport(const docker::Files& files) {
  std::string report;
  for (const templates::LintResult& each : templates::lintCatalog(files))
    report += each.name + "@" + each.version + ": " + each.error + "\n";
  return report;
}

}  // namespace

Test(folders, native_versions_sort_by_version_and_ranchers_by_folder) {
  const docker::Files files{
      {"templates/a/config.yml", "\xEF\xBB\xBFname: App\r\ndescription: |\r\n  One\r\n  two\r\n"},
      {"templates/a/README.md", "of a"},
      {"templates/a/icon.svg", "<svg/>"},
      {"templates/a/0/compose.yaml", nativeVersion("1.10")},
      {"templates/a/0/conf/site.conf", ""},
      {"templates/a/1/compose.yaml", nativeVersion("1.9")},
      {"templates/r/config.yml", ""},
      {"templates/r/catalogIcon-r.png", std::string(templates::maxIconBytes + 1, 'x')},
      {"templates/r/9/docker-compose.yml", "web: {image: web}"},
      {"templates/r/9/rancher-compose.yml", ".catalog: {version: b}"},
      {"templates/r/10/docker-compose.yml", "web: {image: web}"},
      {"templates/r/10/rancher-compose.yml", ".catalog: {version: b}"},
      {"templates/r/10/README.md", "of 10"}};
  const std::string report = lintReport(files);
  cr_expect_str_eq(report.c_str(), "a@1.10: \na@1.9: \nr@b: \nr@b+9: \n");
  const std::vector<templates::Template> all = templates::readCatalog(files);
  cr_assert_eq(all.size(), 2);
  cr_expect(all[0].title == "App" && all[0].description == "One two" && all[0].readme == "of a");
  cr_expect(all[0].icon == "templates/a/icon.svg");
  cr_expect(all[0].versions[0].files.contains("conf/site.conf"));
  cr_expect(all[1].title == "r" && all[1].readme == "of 10" && all[1].icon.empty());
  cr_expect(all[1].versions[0].format == &templates::formatNamed(templates::rancherFormat.name));
}

Test(folders, a_broken_template_hides_no_other) {
  std::string aliases =
      "a: &a " + std::string(60'000, 'x') + "\nx-drover: {version: '1', questions: [";
  for (char name = 'A'; name < 'K'; name++)
    aliases += std::string("{variable: ") + name + ", label: *a},";
  const struct {
    std::string path, content, expected;
  } cases[] = {
      {"b/config.yml", "name: [", "b@: config.yml: line"},
      {"c/1/compose.yaml", nativeVersion("1"), "c@: config.yml is missing"},
      {"c/config.yml", "", "c@: the template has no version"},
      {"c d/config.yml", "", "c d@: the name of a template"},
      {"b/2/notes.txt", "", "b@2: compose.yaml is missing"},
      {"b/2/compose.yaml", "services: {}", "b@2: compose.yaml: x-drover.version is missing"},
      {"b/2/compose.yaml", "x-drover: {versoin: 1}", "unknown key versoin"},
      {"b/2/compose.yaml", "x-drover: {version: 2, upgrade_from: ^1}", "b@2: upgrade_from must"},
      {"b/2/compose.yaml", std::string(100'000, '['), "levels deep"},
      {"b/2/compose.yaml", aliases + "]}", "256 KiB of text"},
      {"b/1/data", std::string(docker::maxProjectBytes, 'x'), "b@1: the version exceeds"}};
  for (const auto& each : cases) {
    docker::Files files{{"templates/a/config.yml", ""},
                        {"templates/a/1/compose.yaml", nativeVersion("1")},
                        {"templates/b/config.yml", ""},
                        {"templates/b/1/compose.yaml", nativeVersion("1")}};
    files["templates/" + each.path] = each.content;
    const std::string report = lintReport(files);
    cr_expect(report.starts_with("a@1: \n") && report.contains(each.expected), "%s",
              report.c_str());
  }
  cr_expect_throw(templates::readCatalog({{"README.md", ""}}), base::ApiError);
}

Test(folders, only_needed_files_are_read) {
  const std::vector<std::string> expected{"templates/a/config.yml", "templates/a/1/logo.png"};
  cr_expect(templates::selectCatalogFiles({{"src/data", 100'000'000},
                                           {"templates/a/config.yml", 1},
                                           {"templates/a/screenshot.png", 300'000},
                                           {"templates/a/1/logo.png", 300'000}}) == expected);
  cr_expect_throw(templates::selectCatalogFiles({{"templates.json", 100'000'000}}), base::ApiError);
}

Test(native, answers_become_variables_and_profiles) {
  const docker::Files files{{"compose.yaml", R"(x-drover:
  version: 1.10
  questions:
    - {variable: ON, type: boolean, profile: on}
    - {variable: OFF, type: boolean, profile: off})"}};
  cr_expect(templates::nativeFormat.define(files).version == "1.10");
  const docker::ComposeProject project =
      templates::nativeFormat.render(files, {{"ON", "true"}, {"OFF", "false"}, {"OLD", "x"}}, "s");
  cr_expect(project.files == files && project.profiles == std::vector<std::string>{"on"});
  cr_expect(project.variables == (docker::Variables{{"ON", "true"}, {"OFF", "false"}}));
}

namespace {

docker::Files readShippedCatalog() {
  const std::filesystem::path root = DROVER_SOURCE_DIR "/contrib/catalog";
  docker::Files files;
  for (const auto& each : std::filesystem::recursive_directory_iterator(root)) {
    if (!each.is_regular_file()) continue;
    std::ifstream file(each.path());
    files[each.path().lexically_relative(root)].assign(std::istreambuf_iterator<char>(file), {});
  }
  return files;
}

}  // namespace

Test(shipped_catalog, the_registry_accepts_only_hashes_that_the_load_balancer_can_verify) {
  const docker::Files files{
      {"compose.yaml", readShippedCatalog().at("templates/registry/3/compose.yaml")}};
  const std::vector<templates::Question> questions =
      templates::nativeFormat.define(files).questions;
  const auto answer = [&questions](const char* users) {
    templates::completeAnswers(questions, {{"HOST", "a.test"}, {"USERS", users}}, {});
  };
  for (const char* each : {"a:$2y$05$hash", "a:$2b$05$hash, b:$6$salt$hash,c:$5$salt$hash"})
    cr_expect_no_throw(answer(each), base::ApiError, "%s", each);
  for (const char* each :
       {"a:$apr1$salt$hash", "a:$2y$05$hash,b:$apr1$salt$hash", "a:{SHA}hash", "a:plain"})
    cr_expect_throw(answer(each), base::ApiError, "%s", each);
}

Test(shipped_catalog, has_complete_templates_that_publish_no_port) {
  const docker::Files files = readShippedCatalog();
  for (const templates::LintResult& each : templates::lintCatalog(files))
    cr_assert(each.error.empty(), "%s: %s", each.name.c_str(), each.error.c_str());
  const std::vector<templates::Template> all = templates::readCatalog(files);
  cr_expect_geq(all.size(), 12);
  for (const templates::Template& each : all) {
    const char* name = each.name.c_str();
    cr_expect(!each.icon.empty() && !each.readme.empty() && !each.category.empty(), "%s", name);
    const docker::Files& latest = each.versions.front().files;
    const std::string& text = latest.at("compose.yaml");
    const auto has = [&text](const char* part) { return text.contains(part); };
    cr_expect(has("healthcheck:") || has("io.drover.health."), "%s", name);
    cr_expect_eq(has("\nvolumes:"), has("io.drover.snapshot.schedule"), "%s", name);
    cr_expect(!has("ports:"), "%s", name);
    for (const templates::Question& question : templates::nativeFormat.define(latest).questions) {
      cr_expect(!templates::isConfidential(question) || question.defaultAnswer.empty(), "%s", name);
      cr_expect(has(("${" + question.variable).c_str()) || !question.profile.empty(), "%s", name);
    }
  }
}
