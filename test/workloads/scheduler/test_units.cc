// Containers as Compose names them, and those that are meant.

#include "workloads/scheduler/units.h"

#include "test/workloads/scheduler/small_world.h"

using labels::Policy;
using small::container;
using small::Pairs;

namespace {

Pairs compose(const std::string& service, const std::string& number, Pairs more = {}) {
  more.emplace_back("com.docker.compose.project", "app");
  more.emplace_back("com.docker.compose.service", service);
  more.emplace_back("com.docker.compose.container-number", number);
  return more;
}

labels::Policy askingFrom(const Pairs& labels, const std::string& volumesFrom) {
  labels::Policy policy = small::asking(labels);
  policy.containers = {volumesFrom};
  return policy;
}

const std::pair<std::string, std::string> hasData{"io.rancher.sidekicks", "data, log"};

}  // namespace

Test(units, a_service_gets_its_own_sidekick_for_the_first_one) {
  scheduler::World world = small::threeNodes();
  world.putContainer(container("data1", "a", compose("data", "1")));
  world.putContainer(container("data2", "b", compose("data", "2")));
  auto own = scheduler::ownOfUnit(askingFrom(compose("web", "2", {hasData}), "data1"), world);
  cr_assert_eq(own.size(), 1u);
  cr_expect_eq(own["data1"], container("data2", "b").id);
  // The first one has the first, a third one nothing of its own, a stranger what it names.
  cr_expect(
      scheduler::ownOfUnit(askingFrom(compose("web", "1", {hasData}), "data1"), world).empty());
  cr_expect(
      scheduler::ownOfUnit(askingFrom(compose("web", "3", {hasData}), "data1"), world).empty());
  cr_expect(scheduler::ownOfUnit(askingFrom(compose("web", "2"), "data1"), world).empty());
}

Test(units, a_sidekick_gets_its_own_service_and_its_fellow) {
  scheduler::World world = small::threeNodes();
  world.putContainer(container("web1", "a", compose("web", "1", {hasData})));
  world.putContainer(container("web2", "b", compose("web", "2", {hasData})));
  world.putContainer(container("data1", "a", compose("data", "1")));
  world.putContainer(container("data2", "b", compose("data", "2")));
  auto own = scheduler::ownOfUnit(askingFrom(compose("log", "2"), "web1"), world);
  cr_expect_eq(own["web1"], container("web2", "b").id);
  own = scheduler::ownOfUnit(askingFrom(compose("log", "2"), "data1"), world);
  cr_expect_eq(own["data1"], container("data2", "b").id);
}

Test(units, a_project_and_a_service_of_the_same_name_share_no_unit) {
  const auto task = [](const std::string& slot, Pairs more = {}) {
    more.emplace_back("com.docker.swarm.service.name", "app");
    more.emplace_back("com.docker.swarm.task.name", "app." + slot + ".id");
    return more;
  };
  const Pairs hasApp{{"io.drover.sidekicks", "app"}};
  scheduler::World world = small::threeNodes();
  world.putContainer(container("task1", "a", task("1")));
  world.putContainer(container("twin2", "a", compose("app", "2")));
  cr_expect(scheduler::ownOfUnit(askingFrom(compose("web", "1", hasApp), "twin2"), world).empty());
  cr_expect(scheduler::ownOfUnit(askingFrom(task("2", hasApp), "task1"), world).empty());
}

Test(units, what_compose_set_aside_is_replaced) {
  scheduler::World world = small::threeNodes();
  scheduler::Container old = container("web", "a", compose("web", "2"));
  old.id = std::string(64, 'a');
  old.name = "aaaaaaaaaaaa_app_web_2";
  old.running = false;
  world.putContainer(old);
  labels::Policy policy = small::asking(compose("web", "2"));
  cr_expect_eq(scheduler::predecessor(policy, "app_web_2", world), old.id);
  cr_expect_eq(scheduler::predecessor(policy, "app_web_3", world), "");
  cr_expect_eq(scheduler::predecessor(policy, "", world), "");
  cr_expect_eq(scheduler::predecessor(small::asking(compose("web", "1")), "app_web_2", world), "");
  old.running = true;
  world.putContainer(old);
  cr_expect_eq(scheduler::predecessor(policy, "app_web_2", world), "");
}

Test(units, what_is_replaced_does_not_stand_in_the_way) {
  scheduler::World world;
  world.putNode(small::node("a"));
  scheduler::Container old = container("web", "a", compose("web", "1"));
  old.id = std::string(64, 'a');
  old.name = "aaaaaaaaaaaa_app_web_1";
  old.running = false;
  old.reserved.memory = uint64_t{5} << 30;
  world.putContainer(old);
  Pairs apart = {{"io.rancher.scheduler.affinity:container_label_ne",
                  "io.rancher.stack_service.name=app/web"}};
  labels::Policy policy = small::asking(compose("web", "1", apart));
  policy.reserve.memory = uint64_t{5} << 30;
  cr_expect_eq(small::nodesFor(world, policy), "");
  policy.replaces = scheduler::predecessor(policy, "app_web_1", world);
  cr_expect_eq(small::nodesFor(world, policy), "a");
}

// The sidekicks of a global container are on every node, all of one unit.
Test(units, only_a_move_takes_a_container_from_its_unit) {
  scheduler::World world = small::threeNodes();
  const scheduler::Container old = container("data", "a", compose("data", "1"));
  world.putContainer(old);
  world.putContainer(container("web", "a", compose("web", "1", {hasData})));
  labels::Policy policy = small::asking(compose("data", "1"));
  policy.replaces = old.id;
  scheduler::Options moving;
  moving.name = "data.moving.0123456789ab";
  cr_expect_eq(small::nodesFor(world, policy), "a");
  cr_expect_eq(small::nodesFor(world, policy, moving), "a b c");
  world.putContainer(container("next", "b", compose("web", "1", {hasData})));
  cr_expect_eq(small::nodesFor(world, policy), "a b");
  cr_expect_eq(small::nodesFor(world, policy, moving), "b");
}
