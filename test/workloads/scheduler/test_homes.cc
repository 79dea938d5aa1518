// Containers run where their loopback ports, bind mounts and single-host networks are.

#include "workloads/scheduler/homes.h"

#include "test/texts.h"
#include "test/workloads/scheduler/small_world.h"

namespace {

constexpr const char* loopbackBinding =
    R"("HostConfig":{"PortBindings":{"80/tcp":[{"HostIp":"127.0.0.1","HostPort":"80"}]}})";
constexpr const char* dataBinding = R"("HostConfig":{"Binds":["/srv:/srv"]})";
constexpr const char* proxyNetwork = R"("HostConfig":{"NetworkMode":"proxy"})";

// Three nodes, of which "a" has received the request and is the most loaded.
struct HomeStage {
  HomeStage() {
    for (const char* each : {"x", "y"}) world.putContainer(small::container(each, "a"));
    options.here = "id-a";
  }
  // Adds a Compose container on "b", and returns the labels of its successor.
  small::Pairs recreating(bool hasBinds) {
    small::Pairs given = {{"com.docker.compose.project", "p"},
                          {"com.docker.compose.service", "web"},
                          {"com.docker.compose.container-number", "1"}};
    scheduler::Container old = small::container("web", "b", given);
    if (hasBinds) old.binds = {"/srv"};
    if (!hasBinds) old.ports = {{80, labels::Protocol::tcp, "127.0.0.1"}};
    world.putContainer(old);
    given.emplace_back("com.docker.compose.replace", old.id);
    return given;
  }
  void setAvailability(const std::string& name, scheduler::Availability availability) {
    scheduler::Node node = small::node(name);
    node.availability = availability;
    world.putNode(node);
  }
  // Returns the chosen node, and sets `warnings`.
  std::string place(const small::Pairs& given, const std::string& more) {
    const labels::Policy policy = small::asking(given, more);
    scheduler::Options asked = options;
    scheduler::setHomes(asked, policy, world, options.here, options.here);
    std::string node = small::best(world, policy, asked);
    warnings.clear();
    if (node.empty()) return node;
    for (const std::string& each : homeWarnings(policy, world, options, *world.node("id-" + node)))
      warnings += each;
    return node;
  }

  scheduler::World world = small::threeNodes();
  scheduler::Options options;
  std::string warnings;
};

}  // namespace

Test(homes, a_loopback_port_is_on_the_node_that_was_asked_unless_a_label_places_it) {
  HomeStage stage;
  cr_expect_neq(stage.place({}, ""), "a");
  cr_expect_eq(stage.place({}, loopbackBinding), "a");
  cr_expect_eq(stage.warnings, "");
  cr_expect_eq(stage.place({{"io.drover.node", "c"}}, loopbackBinding), "c");
  cr_expect_eq(stage.warnings, "");
  cr_expect_eq(stage.place({{"io.drover.reschedule", "on-node-failure"}}, loopbackBinding), "a");
  cr_expect(test::holds(stage.warnings, "moves with it"));
}

Test(homes, a_port_on_a_nodes_address_is_on_that_node) {
  HomeStage stage;
  scheduler::Node owner = small::node("c");
  owner.ip = "10.0.0.3";
  stage.world.putNode(owner);
  const auto nodesFor = [&stage](const std::string& address) {
    const std::string binding = R"("HostConfig":{"PortBindings":{"80/tcp":[{"HostIp":")" + address +
                                R"(","HostPort":"80"}]}})";
    return small::nodesFor(stage.world, small::asking({}, binding));
  };
  cr_expect_eq(nodesFor("10.0.0.3"), "c");
  cr_expect_eq(nodesFor("100.64.0.1"), "a b c");
}

Test(homes, a_loopback_port_that_is_taken_is_not_published_elsewhere) {
  HomeStage stage;
  scheduler::Container holder = small::container("holder", "a");
  holder.ports = {{80, labels::Protocol::tcp, "127.0.0.1"}};
  stage.world.putContainer(holder);
  cr_expect_eq(stage.place({}, loopbackBinding), "");
}

Test(homes, a_loopback_port_follows_a_volume_with_a_warning) {
  HomeStage stage;
  stage.world.setVolumes("id-c", {{"data"}});
  cr_expect_eq(stage.place({}, R"("HostConfig":{"Binds":["data:/data"],"PortBindings":)"
                               R"({"80/tcp":[{"HostIp":"::1","HostPort":"80"}]}})"),
               "c");
  cr_expect(test::holds(stage.warnings, "[::1]:80/tcp is reachable only on node c"));
}

Test(homes, a_recreated_loopback_port_leaves_only_a_drained_node) {
  HomeStage stage;
  const small::Pairs given = stage.recreating(false);
  cr_expect_eq(stage.place(given, loopbackBinding), "b");
  stage.setAvailability("b", scheduler::Availability::pause);
  cr_expect_eq(stage.place(given, loopbackBinding), "");
  stage.setAvailability("b", scheduler::Availability::drain);
  cr_expect_eq(stage.place(given, loopbackBinding), "a");
  cr_expect(test::holds(stage.warnings, "was on another node"));
}

Test(homes, bind_mounts_outrank_soft_rules_and_leaving_them_causes_a_warning) {
  HomeStage stage;
  small::Pairs given = stage.recreating(true);
  given.emplace_back("io.drover.constraint", "node.name == *");
  given.emplace_back("io.drover.constraint.soft", "node.label.disk == ssd");
  cr_expect_eq(stage.place(given, dataBinding), "b");
  cr_expect_eq(stage.warnings, "");
  given.emplace_back("io.drover.node", "c");
  cr_expect_eq(stage.place(given, dataBinding), "c");
  cr_expect(test::holds(stage.warnings, "was on node b before"));
}

Test(homes, of_several_networks_with_one_name_that_of_the_asked_node_is_meant) {
  HomeStage stage;
  stage.world.setNetworks("id-b", {{"2", "proxy"}});
  cr_expect_eq(stage.place({}, proxyNetwork), "b");
  cr_expect_eq(stage.warnings, "");
  stage.world.setNetworks("id-a", {{"1", "proxy"}});
  cr_expect_eq(stage.place({}, proxyNetwork), "a");
  cr_expect(test::holds(stage.warnings, "several separate networks"));
}

Test(homes, only_its_own_node_uses_a_network_that_has_the_name_of_an_overlay) {
  HomeStage stage;
  stage.options.isOverlayNetwork = [](std::string_view name) { return name == "proxy"; };
  stage.world.setNetworks("id-b", {{"2", "proxy"}});
  cr_expect_eq(small::nodesFor(stage.world, small::asking({}, proxyNetwork), stage.options), "a c");
  stage.options.here = "id-b";
  cr_expect_eq(stage.place({}, proxyNetwork), "b");
  cr_expect(test::holds(stage.warnings, "several separate networks"));
}
