// What an image may contribute to a container, and what the clone of a member starts from.

#include "workloads/orchestrator/images/image_rules.h"

#include <criterion/criterion.h>

#include "workloads/orchestrator/create/container_clone.h"

namespace {

const std::string someDigest = "sha256:" + std::string(64, 'a');

}  // namespace

Test(image_rules, only_a_digest_or_a_whole_id_cannot_move) {
  for (const std::string& each : {someDigest, someDigest.substr(7), "web:1@" + someDigest})
    cr_expect(orchestrator::namesContent(each), "%s", each.c_str());
  // A tag can have the form of a short ID.
  for (const std::string& each :
       {std::string("web:1"), someDigest.substr(7, 12), someDigest.substr(0, 19)})
    cr_expect_not(orchestrator::namesContent(each), "%s", each.c_str());
}

Test(image_rules, a_pull_reports_its_digest_and_an_import_its_id) {
  const std::string pull = R"({"status":"Pulling from app","id":"1"})"
                           "\r\n"
                           R"({"status":"Digest: )" +
                           someDigest + "\"}\r\n";
  cr_expect_eq(orchestrator::pulledContent("r.example/app:1", pull), "r.example/app@" + someDigest);
  cr_expect_eq(orchestrator::pulledContent("a", R"({"status":")" + someDigest + "\"}\r\n"),
               someDigest);
  for (const char* each : {"", "sha256:", R"({"status":"Digest: sha256:12"})"})
    cr_expect_eq(orchestrator::pulledContent("a", each), "");
}

Test(image_rules, labels_of_the_request_override_those_of_the_image) {
  const auto inherited =
      orchestrator::inheritedLabels(R"({"Config":{"Labels":{"a":"1","b":"2"}}})",
                                    docker::CreateRequest(R"({"Labels":{"a":""}})"));
  cr_expect(inherited.size() == 1 && inherited.at("b") == "2");
}

Test(image_rules, a_clone_leaves_out_what_the_engine_and_droverd_added) {
  cr_expect_eq(orchestrator::withoutAdditions(
                   R"({"Image":"a","Labels":{"x":"y","io.drover.global.of":"z"},)"
                   R"("HostConfig":{"Memory":9,"Runtime":"runc","MaskedPaths":["/proc/kcore"]}})",
                   {}),
               R"({"Image":"a","Labels":{"x":"y"},"HostConfig":{"Memory":9}})");
}
