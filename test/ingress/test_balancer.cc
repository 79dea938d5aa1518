// Which containers get requests, in whatever order records tell of them.

#include "ingress/balancer.h"

#include <criterion/criterion.h>

#include <string>

#include "test/dns/name_house.h"

using namespace test;

Test(balancer, sends_to_the_tasks_of_a_service_whatever_comes_first) {
  const std::string labels = R"({"com.docker.swarm.service.id":"shop"})";
  const std::string rule = "traefik.http.routers.shop.rule";
  ingress::BalanceSettings settings;
  settings.balanceEntries = "web=80";
  for (bool isSpecLast : {false, true}) {
    NameHouse house;
    ingress::Balancer balancer({house.runtime,
                                house.index,
                                house.store,
                                settings,
                                "",
                                true,
                                {},
                                {},
                                {},
                                {},
                                {},
                                {},
                                {},
                                {}});
    balancer.follow(house.feed);
    balancer.setServices({{"shop", {{rule, "Host(`shop.example`)"}}}}, {});
    const std::string task = containerId(NameHouse::idOf("task"));
    // The task itself asks for nothing.
    auto tellSpec = [&] { house.feed.recordChanged(node('b'), "spec/" + task, {"{}", 1}); };
    if (!isSpecLast) tellSpec();
    house.run('b', "task", "{}", "{}", "running", labels);
    if (isSpecLast) tellSpec();
    cr_expect(balancer.serves(task), "its spec came %s", isSpecLast ? "last" : "first");
    house.remove('b', "task");
    cr_expect_not(balancer.serves(task));
    house.feed.close();
  }
}
