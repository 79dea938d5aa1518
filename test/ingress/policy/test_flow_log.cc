// The bounds of the recorded connections.

#include <criterion/criterion.h>

#include <algorithm>

#include "ingress/policy/flow_log.h"

namespace {

api::PolicyFlow flowAt(const std::string& source, size_t port, const std::string& verdict) {
  return {source, "service=db.shop",         std::to_string(port), verdict, "", "", "",
          1,      static_cast<int64_t>(port)};
}

}  // namespace

Test(policy_flow_log, a_port_scan_displaces_no_other_source_and_is_reported) {
  policy::FlowLog log;
  cr_expect(log.add(flowAt("service=api.shop", 5432, "allowed")));
  cr_expect(!log.add(flowAt("service=api.shop", 5432, "allowed")));
  for (size_t port = 1; port <= 600; port++) log.add(flowAt("container=scan", port, "denied"));
  cr_expect_eq(log.list().lostAt, 0);
  for (size_t port = 1; port <= 600; port++) log.add(flowAt("container=scan", port, "allowed"));
  const policy::FlowList list = log.list();
  cr_expect_eq(list.lostAt, 600);
  cr_expect_eq(list.flows.size(), 2 * policy::FlowLog::mostOfSource + 1);
  cr_expect_eq(std::ranges::count(list.flows, 2U, &api::PolicyFlow::count), 1);
  log.expire(policy::FlowLog::keptSeconds + 5'000);
  cr_expect_eq(log.list().flows.size(), 1);
}

Test(policy_flow_log, the_first_format_of_the_file_is_read) {
  const auto list = base::decodeJson<policy::FlowList>(base::parseJson(
      R"({"Version":1,"Flows":[{"Source":"container=a","Destination":"internet","Port":"443",)"
      R"("Verdict":"allowed","Count":3,"LastSeen":1799000000}],"LostAt":7})"));
  cr_assert_eq(list.flows.size(), 1);
  cr_expect(list.flows[0].destination == "internet" && list.flows[0].count == 3 &&
            list.lostAt == 7);
}
