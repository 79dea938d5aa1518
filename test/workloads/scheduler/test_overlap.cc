// A container with io.drover.update.order=start-first runs beside the one that it replaces.

#include "docker/joined_ports.h"
#include "test/workloads/scheduler/small_world.h"

Test(overlap, a_successor_stays_with_the_container_that_serves_and_shares_its_port) {
  const small::Pairs web{{"com.docker.compose.project", "shop"},
                         {"com.docker.compose.service", "web"},
                         {"com.docker.compose.container-number", "1"}};
  enum class Old { serves, hasJoined, stopped, failedBesideRetiring };
  const struct {
    const char* order;
    Old old;
    uint64_t gibibytes;  // that each reserves; a node has 8
    const char* outcome;
  } cases[] = {{"start-first", Old::serves, 1, "b joins"},
               {"start-first", Old::hasJoined, 1, "b"},
               {"start-first", Old::failedBesideRetiring, 1, "b joins"},
               {"start-first", Old::serves, 5, ""},
               {"start-first", Old::stopped, 1, "a b c"},
               {"stop-first", Old::serves, 5, "a b c"}};
  for (const auto& each : cases) {
    scheduler::World world = small::threeNodes();
    scheduler::Container old = small::container("web", "b", web);
    old.running = each.old == Old::serves || each.old == Old::hasJoined;
    old.reserved.memory = each.gibibytes << 30;
    const std::string ip = each.old == Old::hasJoined ? docker::joinedPortAddress(8'080) : "";
    if (old.running) old.ports = {{8'080, labels::Protocol::tcp, ip}};
    world.putContainer(old);
    if (each.old == Old::failedBesideRetiring) {
      scheduler::Container retiring = small::container("web.retiring.aaaaaaaaaaaa", "b", web);
      retiring.id = std::string(64, 'a');
      retiring.ports = {{8'080, labels::Protocol::tcp, ""}};
      world.putContainer(retiring);
    }
    small::Pairs given = web;
    given.emplace_back("io.drover.update.order", each.order);
    labels::Policy policy =
        small::asking(given, R"("HostConfig":{"PortBindings":{"80/tcp":[{"HostPort":"8080"}]}})");
    policy.replaces = old.id;
    policy.reserve = old.reserved;
    scheduler::Options options;
    options.hasRoutingMesh = true;
    std::string outcome = small::nodesFor(world, policy, options);
    const scheduler::Placement placed = place(policy, world, options);
    if (!placed.candidates.empty() && placed.candidates[0].joinsPorts) outcome += " joins";
    cr_expect_eq(outcome, each.outcome, "case %td: %s", &each - cases, outcome.c_str());
  }
}
