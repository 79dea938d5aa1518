// Plans, manual changes, replica counts, and the stored form of a stack.

#include "workloads/apps/model/plan.h"

#include <criterion/criterion.h>

#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/stopping.h"

using namespace apps;

namespace {

StackSpecs webWith(const std::string& container, int replicas = 1) {
  StackSpecs specs;
  specs.services["web"] = R"({"Name":"web","Mode":{"Replicated":{"Replicas":)" +
                          std::to_string(replicas) + R"(}},"TaskTemplate":{"ContainerSpec":{)" +
                          container + "}}}";
  return specs;
}

size_t blockingDrift(const StackSpecs& live, const std::vector<StackSpecs>& deployed,
                     const StackSpecs& wanted) {
  return overwrittenDrift(findDrift(live, deployed), compareSpecs({live}, wanted)).size();
}

}  // namespace

Test(plan, defaults_are_no_change) {
  const Changes changes =
      compareSpecs({webWith(R"("Image":"a","StopGracePeriod":10000000000,"TTY":false,"Env":[])")},
                   webWith(R"("Image":"a")"));
  cr_expect(changes.at(0).action == Change::Action::none);
}

Test(plan, it_shows_no_value_that_may_be_a_password) {
  Plan plan;
  plan.changes = compareSpecs(
      {webWith(R"("Image":"a")")},
      webWith(R"("Image":"b","Env":["URL=sesame"],"Args":["sesame"],"Labels":{"l":"sesame"},)"
              R"("Healthcheck":{"Test":["sesame"]},"Mounts":[{"Target":"/m","VolumeOptions":)"
              R"({"DriverConfig":{"Options":{"o":"sesame"}}}}])"));
  plan.warnings = {"cannot parse Open-Sesame1 or db://me:sesame@db"};
  Redaction redaction;
  redaction.add(Source{{{".env", "DB_PASSWORD='Open-Sesame1\n"}}, {}, {}, {}, {}});
  const std::string json = base::encodeJson(shownPlan(plan, redaction));
  cr_expect(plan.changes.at(0).fields.size() == 7 && plan.changes.at(0).restarts);
  cr_expect(!json.contains("esame") && json.contains(R"("Old":"a","New":"b")"), "%s", json.c_str());
}

Test(plan, only_a_manual_change_that_would_be_undone_blocks) {
  const StackSpecs first = webWith(R"("Image":"a:1")"), second = webWith(R"("Image":"a:2")");
  cr_expect(blockingDrift(second, {first}, first) == 1);
  cr_expect(blockingDrift(second, {first}, webWith(R"("Image":"a:2@sha256:0")")) == 0);
  cr_expect(blockingDrift(first, {first, second}, webWith(R"("Image":"a:3")")) == 0);
  cr_expect(blockingDrift(webWith(R"("Image":"a:1@sha256:0")", 5), {first}, second) == 0);
  cr_expect(blockingDrift(first, {}, second) == 0);
  cr_expect(blockingDrift(first, {}, {}) == 1);
}

Test(plan, counts_are_kept_unless_the_file_changes_them) {
  const StackSpecs before = webWith("", 2);
  StackSpecs live = webWith("", 5);
  live.services["web"] = stoppedSpec(live.services["web"]);
  for (const auto& [inFile, expected] : {std::pair(2, "5"), {3, "3"}}) {
    const StackSpecs file = webWith("", inFile);
    const StackSpecs wanted = withKeptValues(file, live, changedReplicas(file, &before));
    cr_expect(plainText(JsonEdit(wanted.services.at("web"))["Mode.Replicated.Replicas"]) ==
              expected);
  }
}

Test(plan, a_secret_of_no_revision_is_not_removed) {
  StackSpecs live, earlier;
  live.secrets = {{"ours", {}}, {"manual", {}}};
  earlier.secrets = {{"ours", {}}};
  cr_expect(managedPart(live, {}, std::vector{earlier}) == earlier);
}

Test(stack, the_last_good_revision_outlasts_ten_failures) {
  Stack stack;
  for (int i = 0; i < 15; i++) {
    stack.add({});
    stack.revisions.back().state = i == 1 ? Revision::State::deployed : Revision::State::failed;
  }
  cr_expect(stack.revisions.size() == maxRevisions && stack.lastGood()->number == 2);
}

Test(stack, revisions_of_the_image_watch_do_not_displace_a_rollback_or_a_failure) {
  Stack stack;
  const auto add = [&stack](const char* author, Revision::State state, uint64_t rollbackTo = 0) {
    Revision revision;
    revision.author = author;
    revision.state = state;
    revision.rollbackTo = rollbackTo;
    stack.add(revision);
  };
  add("user", Revision::State::deployed);
  add(imageWatchAuthor, Revision::State::deployed);
  add("user", Revision::State::deployed, 1);
  add(imageWatchAuthor, Revision::State::failed);
  cr_expect(stack.hasOnlyWatchRevisionsAfter(3));
  cr_expect_not(stack.hasOnlyWatchRevisionsAfter(1) || stack.hasOnlyWatchRevisionsAfter(4));
  for (int i = 0; i < 30; i++) add(imageWatchAuthor, Revision::State::deployed);
  cr_expect_eq(stack.revisions.size(), maxRevisions);
  cr_expect(!stack.find(1) && stack.find(2) && stack.find(3) && stack.find(4) && stack.find(28));
  for (int i = 0; i < 30; i++) add(imageWatchAuthor, Revision::State::failed);
  cr_expect(stack.revisions.size() == maxRevisions && stack.lastGood()->number == 34);
}

Test(stack, a_commit_is_not_repeated_after_its_rollback) {
  Stack stack;
  stack.git.emplace().remote.url = "https://h/r";
  const auto add = [&stack](const char* author, const char* commit, uint64_t rollbackTo = 0) {
    Revision revision;
    revision.author = author;
    revision.commit = std::string("https://h/r@") + commit;
    revision.rollbackTo = rollbackTo;
    stack.add(revision);
    return stack.canRepeatCommit();
  };
  stack.git->commit = "good";
  cr_expect(add("user", "good"));
  cr_expect_not(add(imageWatchAuthor, "good", 1), "the tag has an image that has failed");
  cr_expect(add(imageWatchAuthor, "good"));
  stack.git->commit = "readme";
  cr_expect(stack.canRepeatCommit(), "it has made no revision");
  cr_expect_not(add("user", "good", 1));
  cr_expect_not(add("user", "good"));
  stack.git->commit = "good";
  cr_expect_not(add("user", "good", 1), "to an earlier image of the same commit");
  cr_expect_not(add(imageWatchAuthor, "good"));
  stack.git->commit = "bad";
  stack.git->error = GitLink::errorPrefix("bad") + "no such image";
  cr_expect(stack.canRepeatCommit(), "it has never been deployed");
  cr_expect(add("user", "bad"));
  cr_expect_not(add("user", "good", 1));
  cr_expect_not(add("user", "good"), "a variable was set after the rollback");
}

// Later releases must read these.
Test(stack, the_stored_forms_stay_readable) {
  const std::string stack =
      R"({"Name":"shop","RegistryAuth":{"docker.io":"e30="},"Git":{"URL":"https://h/r","Ref":"main",)"
      R"("Dir":"d","Secret":"s","CA":"","HostKey":"","Files":["f.yml"],"Poll":60,"Author":"uid:0",)"
      R"("Commit":"c","Error":""},"Revisions":[{"Number":4,"Content":"id","CreatedAt":"t",)"
      R"("Author":"uid:0","Message":"m","Commit":"","Template":{"Catalog":"drover","Name":"gitea",)"
      R"("Version":"1","Format":"drover","Digest":"d"},"RollbackTo":2,"RollsBack":true,)"
      R"("Replicas":{"web":3},"Changed":["web"],"State":"converging","AppliedAt":7,"Error":""}]})";
  const std::string content =
      R"({"Files":{"pw":"x"},"BinaryFiles":{"logo":"/w=="},"ComposeFiles":[],"Profiles":["p"],)"
      R"("Variables":{"A":"1"},"Environment":{},"networks":{"n":{"Name":"n"}},"services":)"
      R"({"web":{"Name":"web"}},"secrets":{"s":{"Spec":{"Name":"s"},"File":"pw"}},"configs":)"
      R"({"c":{"Spec":{"Name":"c"},"Data":"eQ=="}}})";
  cr_expect(encode(decodeStack("id", stack).value()) == stack);
  cr_expect(encode(decodeContent(content).value()) == content);
  cr_expect(decodeContent(content)->specs.secrets.at("s").content == "x");
}

Test(stack, the_selected_env_files_are_stored) {
  Content content;
  for (const docker::EnvFiles& each :
       {docker::EnvFiles(), docker::EnvFiles{.named = std::vector<std::string>()},
        docker::EnvFiles{.named = std::vector<std::string>{"b.env", "a.env"}},
        docker::EnvFiles{.outer = ".env"}}) {
    content.source.envFiles = each;
    cr_expect(decodeContent(encode(content))->source.envFiles == each);
  }
  Stack stack{"id", "shop", {Revision()}, GitLink(), {}};
  stack.git->envFiles = {"prod.env"};
  stack.git->included = {"conf"};
  const GitLink link = decodeStack("id", encode(stack))->git.value();
  cr_expect(link.envFiles == stack.git->envFiles && link.included == stack.git->included);
}
