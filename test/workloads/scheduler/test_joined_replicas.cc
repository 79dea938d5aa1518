// When replicas of a Compose service share the ports of one node.

#include "test/workloads/scheduler/small_world.h"

Test(joined_replicas, only_a_replica_joins_and_only_when_no_node_has_the_port_free) {
  const small::Pairs web{{"com.docker.compose.project", "shop"},
                         {"com.docker.compose.service", "web"}};
  const auto with = [&web](const char* key, const char* value) {
    small::Pairs more = web;
    more.emplace(more.begin(), key, value);
    return more;
  };
  const auto binding = [](const std::string& members) {
    return R"("HostConfig":{"PortBindings":{"80/tcp":[{)" + members + "}]}}";
  };
  const std::string fixed = binding(R"("HostPort":"8080")");
  scheduler::World world = small::threeNodes();
  scheduler::Options options;
  options.hasRoutingMesh = true;
  const auto outcome = [&](const small::Pairs& labels, const std::string& more) -> std::string {
    const scheduler::Placement placed = place(small::asking(labels, more), world, options);
    return placed.candidates.empty()         ? "refused"
           : placed.candidates[0].joinsPorts ? "joins"
                                             : "binds";
  };
  for (const std::string node : {"a", "b", "c"}) {
    cr_expect_eq(outcome(web, fixed), "binds");
    scheduler::Container replica = small::container("web-" + node, node, web);
    replica.ports = {{8'080, labels::Protocol::tcp, ""}};
    world.putContainer(replica);
  }
  cr_expect_eq(outcome(web, fixed), "joins");
  for (const small::Pairs& labels :
       {small::Pairs(), small::Pairs{web[0], {web[1].first, "other"}},
        with("io.drover.publish", "host"), with("com.docker.compose.oneoff", "True")})
    cr_expect_eq(outcome(labels, fixed), "refused");
  for (const std::string& more :
       {binding(R"("HostIp":"127.0.0.1","HostPort":"8080")"),
        std::string(R"("ExposedPorts":{"8080/tcp":{}},"HostConfig":{"NetworkMode":"host"})")})
    cr_expect_eq(outcome(web, more), "refused");
  options.hasRoutingMesh = false;
  cr_expect_eq(outcome(web, fixed), "refused");
}
