// The API changelog adds HostConfig.Annotations in 1.46, ImageManifestDescriptor in 1.48 and Health
// in 1.52. No engine with API 1.52 runs in the tests, so the entry here is written from that text.

#include "docker/list_entry.h"

#include <criterion/criterion.h>

#include <string>
#include <vector>

#include "docker/container_table.h"

namespace {

std::string entryWith(const std::string& status, const std::string& members) {
  return R"({"Id":"aa","Names":["/web"],"Labels":{},"State":"running","Status":")" + status +
         "\"," + members + "}";
}

const char* const newestMembers =
    R"("ImageManifestDescriptor":{"size":1},"HostConfig":{"NetworkMode":"a","Annotations":{"a":"b"}},)"
    R"("Health":{"Status":"none","FailingStreak":0})";

std::string shownAs(const char* version, const char* health = "") {
  const std::string list = "[" + entryWith("Up", newestMembers) + "]";
  const auto entries = docker::parseList(list).value_or(std::vector<docker::ListedContainer>());
  std::string shown;
  docker::appendEntry(shown, entries.at(0), "Up", health, docker::listForm(version, false));
  return shown;
}

}  // namespace

Test(list_entry, a_version_has_only_its_own_members) {
  const std::string annotated = R"("HostConfig":{"NetworkMode":"a","Annotations":{"a":"b"}})";
  cr_expect_eq(shownAs("1.45"), entryWith("Up", R"("HostConfig":{"NetworkMode":"a"})"));
  cr_expect_eq(shownAs("1.46"), entryWith("Up", annotated));
  cr_expect_eq(shownAs("1.51"),
               entryWith("Up", R"("ImageManifestDescriptor":{"size":1},)" + annotated));
  cr_expect_eq(shownAs("1.52"), entryWith("Up", newestMembers));
}

Test(list_entry, the_result_of_a_drover_health_check_is_shown) {
  const std::string shown = shownAs("1.52", "healthy");
  cr_expect_neq(shown.find(R"("Health":{"Status":"healthy",)"), std::string::npos);
  cr_expect_neq(shown.find(R"x("Status":"Up (healthy)")x"), std::string::npos);
  cr_expect_eq(shownAs("1.51", "healthy").find("\"Health\""), std::string::npos);
}
