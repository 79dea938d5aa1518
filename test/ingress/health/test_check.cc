// What is to be checked by what an engine tells, and how nodes tell each other.

#include "ingress/health/check.h"

#include <criterion/criterion.h>

#include <string>

#include "ingress/health/probe.h"
#include "ingress/health/target.h"
#include "test/node_id.h"

using namespace health;
using test::node;

namespace {

std::string inspection(const std::string& state = R"("Running":true)",
                       const std::string& labels = R"("io.drover.health.http":"80/ready")") {
  return R"({"Id":"0123","Name":"/web","State":{"StartedAt":"2026-12-22T18:00:00Z",)" + state +
         R"(},"Config":{"Labels":{"other":"x",)" + labels + "}}}";
}

}  // namespace

Test(health_check, a_target_is_found_by_labels) {
  std::optional<Target> target = targetOf(inspection());
  cr_assert(target);
  cr_expect_eq(target->name, "web");
  cr_expect_eq(target->check.run, 1'797'962'400'000'000'000u);
  cr_expect_eq(target->check.asked.size(), 1);
  cr_expect_eq(target->how.path, "/ready");
}

Test(health_check, what_does_not_run_or_asks_for_none_is_not_checked) {
  cr_expect_not(targetOf(inspection(R"("Running":false)")));
  cr_expect_not(targetOf(inspection(R"("Running":true,"Paused":true)")));
  cr_expect_not(targetOf(inspection(R"("Running":true,"Health":{"Status":"healthy"})")));
  cr_expect_not(targetOf(inspection(R"("Running":true)", R"("io.drover.health.interval":"2s")")));
  cr_expect_not(targetOf(inspection(R"("Running":true)", R"("io.drover.health.http":"x")")));
  cr_expect(targetOf(inspection(R"("Running":true,"Health":{"Status":"none"})")).has_value());
  for (const char* text : {"", "{}", "[]", R"({"State":1,"Config":2})"})
    cr_expect_not(targetOf(text));
}

Test(health_check, records_are_read_as_they_were_written) {
  Check check{5, {{"io.drover.health.tcp", "80"}}, "10.1.0.2", 8080, 8081, {node('a'), node('b')}};
  cr_expect(decodeCheck(encode(check)) == check);
  Observation observation{5, false, 3, {{10, 2, true, "200 OK"}, {20, 3, false, "no \"answer\""}}};
  cr_expect(decodeObservation(encode(observation)) == observation);
}

Test(health_check, records_have_limits) {
  Check check{5, {{"io.drover.health.tcp", "80"}}, "", 0, 0, std::vector(100, node('a'))};
  check.asked["other"] = "x";
  std::optional<Check> read = decodeCheck(encode(check));
  cr_assert(read);
  cr_expect_eq(read->observers.size(), 16);
  cr_expect_eq(read->asked.size(), 1);
  Observation observation{5, false, 3,
                          std::vector(100, Finding{1, 1, false, std::string(9999, 'x')})};
  std::optional<Observation> told = decodeObservation(encode(observation));
  cr_assert(told);
  cr_expect_eq(told->findings.size(), maxFindings);
  cr_expect_eq(told->findings.front().said.size(), 256);
  for (const char* text : {"", "{}", R"({"Run":0})", R"({"Run":5,"Labels":[]})"}) {
    cr_expect_not(decodeCheck(text));
    cr_expect((!decodeObservation(text) || std::string(text).find('5') != std::string::npos));
  }
}

Test(health_check, a_request_has_what_was_asked_for) {
  labels::HealthCheck check;
  cr_expect_eq(requestOf(check, "10.1.0.2", 8080),
               "GET / HTTP/1.1\r\nHost: 10.1.0.2:8080\r\nUser-Agent: drover\r\nAccept: */*\r\n"
               "Connection: close\r\n\r\n");
  check.method = "HEAD";
  check.path = "/x?y";
  check.host = "example.com";
  check.headers = "X-Probe: yes\r\n";
  cr_expect_eq(requestOf(check, "::1", 80),
               "HEAD /x?y HTTP/1.1\r\nHost: example.com\r\nUser-Agent: drover\r\nAccept: */*\r\n"
               "Connection: close\r\nX-Probe: yes\r\n\r\n");
}

Test(health_check, a_published_port_counts_if_other_nodes_reach_it) {
  auto found = [](const std::string& bindings, const char* address = "10.0.0.1") {
    return publishedPortOf(R"({"NetworkSettings":{"Ports":{"80/tcp":)" + bindings + "}}}", 80,
                           address);
  };
  const std::string both =
      R"([{"HostIp":"::","HostPort":"81"},{"HostIp":"0.0.0.0","HostPort":"82"}])";
  cr_expect_eq(found(both), 82);
  cr_expect_eq(found(both, "fd00::1"), 81);
  cr_expect_eq(found(R"([{"HostIp":"10.0.0.1","HostPort":"83"}])"), 83);
  for (const char* none : {"null", "[5]", R"([{"HostIp":"127.0.0.1","HostPort":"84"}])",
                           R"([{"HostIp":"0.0.0.0","HostPort":"65536"}])"})
    cr_expect_eq(found(none), 0, "%s", none);
  cr_expect_eq(publishedPortOf("{", 80, "10.0.0.1"), 0);
}
