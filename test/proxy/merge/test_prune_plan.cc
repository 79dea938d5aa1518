#include "proxy/merge/prune_plan.h"

#include <criterion/criterion.h>

namespace {

// Returns the IDs that a prune removes, or "invalid".
std::string prunedIds(std::string_view kind, const std::string& filters, std::string_view list,
                      std::string_view version = "1.44") {
  const std::optional<docker::FilteredQuery> query =
      docker::parseFilteredQuery("filters=" + filters);
  if (!query) return "unreadable";
  base::Result<proxy::PruneRules> rules = proxy::pruneRules(*query, kind, version, 1000);
  if (!rules.ok()) return "invalid";
  rules.value().clusterId = "ours";
  std::string ids;
  for (const proxy::Prunable& each : kind == "volumes" ? prunableVolumes(list, rules.value())
                                                       : prunableContainers(list, rules.value()))
    ids += each.id;
  return ids;
}

}  // namespace

Test(prune_plan, stopped_containers_are_pruned_unless_they_are_marked) {
  const char* list = R"([
      {"Id":"a","State":"exited","Created":100,"Labels":{"x":"1","y":"2"}},
      {"Id":"b","State":"created","Created":990,"Labels":{"x":"1","io.drover.lock":"true"}},
      {"Id":"c","State":"dead","Created":100,"Labels":{"drover.protection":"locked:other"}},
      {"Id":"L","State":"exited","Labels":{"drover.protection":"locked:ours"}},
      {"Id":"P","State":"paused"}, {"Id":"R","State":"restarting"}])";
  cr_expect_eq(prunedIds("containers", "{}", list), "abc");
  cr_expect_eq(prunedIds("containers", R"({"label":["x=1","y"]})", list), "a");
  cr_expect_eq(prunedIds("containers", R"({"label!":["x=1","y"]})", list), "bc");
  cr_expect_eq(prunedIds("containers", R"({"until":["1m"]})", list), "ac");
}

Test(prune_plan, named_volumes_need_the_filter_all_since_api_1_42) {
  const char* usage = R"({"Volumes":[
      {"Name":"n","Driver":"local","UsageData":{"RefCount":0}},
      {"Name":"a","Driver":"local","UsageData":{"RefCount":0},
       "Labels":{"com.docker.volume.anonymous":""}},
      {"Name":"L","Driver":"local","UsageData":{"RefCount":0},"Labels":{"io.drover.lock":"true"}},
      {"Name":"U","Driver":"local","UsageData":{"RefCount":1}},
      {"Name":"O","Driver":"local","UsageData":{"RefCount":0},"Options":{"type":"nfs"}},
      {"Name":"P","Driver":"plugin","UsageData":{"RefCount":0}}]})";
  cr_expect_eq(prunedIds("volumes", "{}", usage), "a");
  cr_expect_eq(prunedIds("volumes", R"({"all":["true"]})", usage), "na");
  cr_expect_eq(prunedIds("volumes", "{}", usage, "1.41"), "na");
}

Test(prune_plan, bad_input_prunes_nothing) {
  cr_expect_eq(prunedIds("containers", R"({"until":["soon"]})", ""), "invalid");
  cr_expect_eq(prunedIds("containers", R"({"until":["1h","2h"]})", ""), "invalid");
  cr_expect_eq(prunedIds("containers", R"({"all":["true"]})", ""), "invalid");
  cr_expect_eq(prunedIds("volumes", R"({"until":["1h"]})", ""), "invalid");
  for (const char* bad : {"", "[1]", "{}", R"({"Volumes":[null]})", R"({"VolumeUsage":1})"})
    cr_expect_eq(prunedIds("containers", "{}", bad) + prunedIds("volumes", "{}", bad), "", "%s",
                 bad);
}

Test(prune_plan, tagged_images_need_dangling_false_and_needed_ones_stay) {
  const char* list = R"([
      {"Id":"d","RepoTags":["<none>:<none>"],"Created":100},
      {"Id":"e","RepoTags":["app@sha256:1"],"Created":990,"Labels":{"x":"1"}},
      {"Id":"t","RepoTags":["app:1"],"Created":100},
      {"Id":"K"}, {"Id":"I","RepoTags":["drover.storage.worker:1"]}])";
  const char* cases[][2] = {{"filters={}", "de"},
                            {R"(filters={"dangling":["true"],"label":["x"]})", "e"},
                            {R"(filters={"dangling":["false"]})", "det"},
                            {R"(filters={"dangling":["false"],"until":["1m"]})", "dt"}};
  for (const auto& [query, expected] : cases) {
    proxy::PruneRules rules =
        proxy::pruneRules(*docker::parseFilteredQuery(query), "images", "1.44", 1000).value();
    rules.keptImages = {"K"};
    std::string ids;
    for (const proxy::PrunableImage& each : prunableImages(list, rules)) ids += each.id;
    cr_expect_eq(ids, expected, "%s", query);
  }
}
