// What clients are told about a placement.

#include "workloads/scheduler/placement_answers.h"

#include <criterion/criterion.h>

#include <string>

#include "labels/decode.h"

using namespace scheduler;

Test(placement_answers, warnings_are_added_to_those_of_the_engine) {
  cr_expect_eq(withWarnings(R"({"Id":"a","Warnings":["x"]})", {"say \"y\"", "z"}),
               R"({"Id":"a","Warnings":["x","say \"y\"","z"]})");
  cr_expect_eq(withWarnings(R"({"Id":"a","Warnings":null})", {"y"}),
               R"({"Id":"a","Warnings":["y"]})");
  cr_expect_eq(withWarnings(R"({"Id":"a"})", {"y"}), R"({"Id":"a","Warnings":["y"]})");
  cr_expect_eq(withWarnings(R"({"Id":"a"})", {}), R"({"Id":"a"})");
  cr_expect_eq(withWarnings("nonsense", {"y"}), "nonsense");
}

Test(placement_answers, a_global_container_is_told_what_holds_it) {
  cr_expect_neq(whyNotEverywhere("data").find("(data)"), std::string::npos);
}

Test(placement_answers, sctp_is_published_on_one_node_or_not_at_all) {
  auto why = [](const std::string& port, const std::string& ip, const std::string& given = "") {
    std::string body = R"({"Labels":{)" + given + R"(},"HostConfig":{"PortBindings":{")" + port +
                       R"(":[{"HostPort":"9","HostIp":")" + ip + R"("}]}}})";
    return scheduler::whyNotPublished(labels::decode(body).policy);
  };
  cr_expect(why("9/sctp", "").starts_with("SCTP ports"));
  cr_expect(why("9/sctp", "0.0.0.0").starts_with("SCTP ports"));
  cr_expect(why("9/sctp", "10.0.0.5").empty());
  cr_expect(why("9/sctp", "", R"("io.drover.publish":"host")").empty());
  cr_expect(why("9/udp", "").empty());
}

Test(placement_answers, an_explanation_has_candidates_and_who_was_left_out) {
  scheduler::Placement placement;
  placement.candidates.push_back({"1", "one", {}, "empty", ""});
  placement.rejected.push_back({"2", "two", "port", "80/tcp is in use"});
  cr_expect_eq(base::encodeJson(explanation(placement, {"w"})),
               R"({"Candidates":[{"NodeID":"1","Node":"one","Reason":"empty"}],)"
               R"("Rejected":[{"NodeID":"2","Node":"two","Filter":"port",)"
               R"("Reason":"80/tcp is in use"}],"Warnings":["w"]})");
}
