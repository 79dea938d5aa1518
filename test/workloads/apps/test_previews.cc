#include <criterion/criterion.h>

#include "base/api_error.h"
#include "test/texts.h"
#include "workloads/apps/model/preview.h"
#include "workloads/apps/model/preview_specs.h"

namespace {

// Returns the confined spec of a service of the stack "p", or "refused".
std::string confinedTask(const std::string& members) {
  apps::StackSpecs specs;
  specs.services["p_web"] =
      R"({"EndpointSpec":{"Ports":[{"PublishedPort":80}]},"TaskTemplate":{)" + members + "}}";
  try {
    cr_expect(!apps::confineSpecs("p", specs).empty());
  } catch (const base::ApiError&) {
    return "refused";
  }
  return specs.services["p_web"];
}

}  // namespace

// The hashes are the first digits of `printf REF | sha256sum`.
Test(preview, a_name_is_a_dns_label_with_a_hash_of_the_ref) {
  const char* cases[][2] = {{"preview/Fix_Login", "fix-login-b9cb26"},
                            {"refs/pull/12/head", "pr-12-bbbe6d"},
                            {"_a-very-long-branch-name", "a-very-long-bran-19e0dd"},
                            {"日本", "cf2abf"}};
  for (const auto& [ref, name] : cases) cr_expect_eq(apps::previewName(ref), name, "%s", ref);
}

Test(preview, bad_refs_and_rules_are_refused) {
  cr_expect_eq(apps::checkedPreviewRef("refs/heads/a/b"), "a/b");
  for (const char* ref : {"", "--all", "a b", "a:b", "a*", "a\n"})
    cr_expect_throw(apps::checkedPreviewRef(ref), base::ApiError, "%s", ref);
  const api::PreviewRules bad[] = {{{""}, 1, "", {}}, {{}, 51, "", {}}, {{}, 1, "soon", {}}};
  apps::PreviewSet set;
  for (const auto& each : bad) cr_expect_throw(apps::setPreviewRules(each, set), base::ApiError);
}

Test(preview, previews_follow_their_branches_and_a_failed_listing_removes_nothing) {
  using Refs = apps::RefCommits;
  const Refs same{{"p/a", "1"}};
  const struct {
    const char* before;  // the state of p/a, whose commit 1 is from the time 0
    std::optional<Refs> refs;
    int64_t now;
    const char* after;
  } cases[] = {
      {"deployed", same, 59, "p/a deployed "},
      {"deployed", std::nullopt, 59, "p/a deployed "},
      {"deployed", Refs(), 59, "p/a removing "},
      {"deployed", same, 60, "p/a removing "},
      {"failed", Refs{{"p/a", "2"}}, 60, "p/a waiting "},
      {"removed", same, 99, "p/a removed "},
      {"removed", std::nullopt, 99, "p/a removed "},
      {"removed", Refs{{"p/a", "2"}}, 99, "p/a waiting "},
      {"removed", Refs{{"other", "1"}, {"p/own", "1"}}, 0, ""},
      {"deployed", Refs{{"p/a", "1"}, {"p/b", "1"}, {"p/c", "1"}}, 0, "p/a deployed p/b waiting "}};
  for (const auto& each : cases) {
    apps::PreviewSet set;
    apps::setPreviewRules({{"p/*"}, 2, "1m", {}}, set);
    set.previews.push_back({"p/a", "1", each.before});
    apps::planPreviews(set, each.refs, "p/own", each.now);
    std::string after;
    for (const apps::Preview& one : set.previews)
      after.append(one.ref).append(" ").append(one.state).append(" ");
    cr_expect_eq(after, each.after, "case %td: %s", &each - cases, after.c_str());
  }
}

Test(preview, new_rules_name_what_they_take_from_existing_previews) {
  const api::TextMap host{{"HOST", "{name}.example"}};
  apps::PreviewSet before;
  apps::setPreviewRules({{"p/*"}, 2, "1h", host}, before);
  const auto lossBy = [&before](const api::PreviewRules& rules) {
    apps::PreviewSet after = before;
    apps::setPreviewRules(rules, after);
    return apps::lossByNewRules(before, after, 600);
  };
  before.previews = {{"p/gone", "1", "removed"}};
  cr_expect_eq(lossBy({}), "");
  before.previews.push_back({"p/a", "1", "deployed"});
  const std::string removal = "remove the previews of p/a with their volumes";
  cr_expect_eq(lossBy({{"p/*", "q/*"}, 1, "20m", {{"HOST", "{name}.test"}}}), "");
  cr_expect_eq(lossBy({{}, 5, "1h", host}), removal);
  cr_expect_eq(lossBy({{"p/*"}, 2, "5m", host}), removal);
  cr_expect_eq(lossBy({{"p/*"}, 2, "1h", {}}), "deploy the previews again without HOST");
  before.previews.back().isManual = true;
  cr_expect_eq(lossBy({{}, 5, "1h", host}), "");
}

Test(preview_specs, a_preview_has_only_objects_of_its_own) {
  for (const char* task :
       {R"("Networks":[{"Target":"shop_default"}])",
        R"("ContainerSpec":{"Secrets":[{"SecretName":"password"}]})",
        R"("ContainerSpec":{"Configs":[{"ConfigName":"prod_site"}]})",
        R"("ContainerSpec":{"Mounts":[{"Type":"volume","Source":"shop_data"}]})",
        R"("ContainerSpec":{"Env":["VIRTUAL_HOST={{.Service.Name}}"]})",
        R"("ContainerSpec":{"Env":["{{index .Service.Labels \"k\"}}=shop.example"]})",
        R"("ContainerSpec":{"Labels":{"io.drover.task.sidekicks":"{}"}})",
        R"("ContainerSpec":{"Mounts":[{"Type":"bind","Source":"/srv"}]})",
        R"("ContainerSpec":{"Mounts":[{"Type":"volume","Source":"p_data",
            "VolumeOptions":{"DriverConfig":{"Options":{"device":"/srv"}}}}]})",
        R"("ContainerSpec":{"Labels":{"io.drover.host-config":"{\"VolumesFrom\":[\"db\"]}"}})"})
    cr_expect_eq(confinedTask(task), "refused", "%s", task);
  apps::StackSpecs named;
  named.secrets["password"] = {};
  cr_expect_throw(apps::confineSpecs("p", named), base::ApiError);

  const std::string spec = confinedTask(R"("ContainerSpec":{"Labels":{"io.drover.lock":"true"},
      "Mounts":[{"Type":"volume","Source":"p_data",
                 "VolumeOptions":{"Labels":{"io.drover.backup.schedule":"daily"}}}]})");
  cr_expect(test::holds(spec, "p_data") && test::holds(spec, R"("io.drover.preview":"p")") &&
                !test::holds(spec, "io.drover.lock") && !test::holds(spec, "io.drover.backup") &&
                !test::holds(spec, "PublishedPort"),
            "%s", spec.c_str());
}
