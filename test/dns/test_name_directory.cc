// What names mean, and for whom.

#include "dns/name_directory.h"

#include <criterion/criterion.h>

#include <algorithm>
#include <string>

#include "test/dns/name_house.h"

using namespace test;
using dns::NameDirectory;

namespace {

struct Names : NameHouse {
  Names() {
    directory.follow(feed);
    run('a', "api", "{" + on("app", "10.1.0.2") + "}");
    run('b', "web1", "{" + on("app", "10.1.0.17") + "," + on("back", "10.2.0.17") + "}",
        R"({"Aliases":{"app":["Web"],"back":["db"]},"Hostname":"front"})", "running",
        R"({"com.docker.compose.service":"web","com.docker.compose.project":"shop"})");
    run('a', "web2", "{" + on("app", "10.1.0.3") + "}", R"({"Aliases":{"app":["web"]}})");
    run('a', "lonely", "{" + on("back", "10.2.0.3") + "}");
  }
  ~Names() { feed.close(); }

  // The addresses that count, for who has this one.
  std::string find(const std::string& name, const char* asker = "10.1.0.2") {
    std::vector<std::string> addresses;
    for (const NameDirectory::Found& each :
         directory.find(directory.whoHas(address(asker)), name)) {
      if (!each.leftOut) addresses.push_back(each.endpoint->address);
    }
    std::sort(addresses.begin(), addresses.end());
    std::string all;
    for (const std::string& each : addresses) all += (all.empty() ? "" : " ") + each;
    return all;
  }
  std::string whyNot(const std::string& name) {
    std::vector<NameDirectory::Found> found =
        directory.find(directory.whoHas(address("10.1.0.2")), name);
    return found.empty() || !found.front().leftOut ? "" : found.front().leftOut;
  }

  NameDirectory directory{index, networks, nodes};
};

}  // namespace

Test(name_directory, a_container_has_many_names) {
  Names names;
  const std::pair<std::string, std::string> cases[] = {
      {"api", "10.1.0.2"},
      {"web1", "10.1.0.17"},
      {"web", "10.1.0.17 10.1.0.3"},
      {"front", "10.1.0.17"},
      {containerId(NameHouse::idOf("web1")).substr(0, 12), "10.1.0.17"},
      {"web.shop", "10.1.0.17"},
      {"web.app", "10.1.0.17 10.1.0.3"},
      {"web1.drover.internal", "10.1.0.17"},
      {"web.app.drover.internal", "10.1.0.17 10.1.0.3"},
      {"drover.internal", ""},
      {"we", ""},
      {"", ""},
      {"web.other", ""},
      {".app", ""},
  };
  for (const auto& [name, addresses] : cases)
    cr_expect_eq(names.find(name), addresses, "%s", name.c_str());
}

Test(name_directory, within_a_project_a_service_needs_no_more_than_its_name) {
  Names names;
  auto run = [&](const std::string& name, const std::string& address, const char* service) {
    names.run('a', name, "{" + NameHouse::on("app", address) + "}", "{}", "running",
              R"({"io.rancher.stack_service.name":")" + std::string(service) + "\"}");
  };
  run("1", "10.1.0.5", "shop/cart");
  run("2", "10.1.0.6", "other/cart");
  run("3", "10.1.0.7", "shop/asks");
  cr_expect_eq(names.find("cart", "10.1.0.7"), "10.1.0.5");
  cr_expect_eq(names.find("cart", "10.1.0.6"), "10.1.0.6");
  cr_expect_eq(names.find("cart"), "");
  cr_expect_eq(names.find("cart.other.rancher.internal", "10.1.0.7"), "10.1.0.6");
}

Test(name_directory, who_asks_sees_his_own_networks) {
  Names names;
  cr_expect_eq(names.find("db"), "", "an alias on another network");
  cr_expect_eq(names.find("lonely"), "");
  cr_expect_eq(names.find("db", "10.2.0.3"), "10.2.0.17");
  cr_expect_eq(names.find("web", "10.2.0.3"), "");
  cr_expect_eq(names.find("web1", "10.2.0.3"), "10.2.0.17");
  cr_expect_eq(names.find("api", "192.0.2.1"), "", "nobody that we know");
  cr_expect_eq(names.find("api", "10.1.0.9"), "10.1.0.2", "one that has just started");
}

Test(name_directory, who_asks_by_way_of_another_network_is_known) {
  Names names;
  names.run('a', "both",
            "{" + NameHouse::on("app", "10.1.0.4") + R"(,"local":{"IPAddress":"172.18.0.2"}})");
  cr_expect_eq(names.find("api", "172.18.0.2"), "10.1.0.2");
  names.run('a', "both", "{" + NameHouse::on("app", "10.1.0.4") + "}", "{}", "exited");
  cr_expect_eq(names.find("api", "172.18.0.2"), "");
}

Test(name_directory, only_what_serves_counts) {
  Names names;
  auto run = [&](const std::string& own, const std::string& state) {
    names.run('b', "db", "{" + NameHouse::on("app", "10.1.0.18") + "}", own, state);
  };
  run("{}", "running");
  cr_expect_eq(names.find("db"), "10.1.0.18");
  for (auto [state, why] : {std::pair{"exited", "it is not running"}, {"paused", "it is paused"}}) {
    run("{}", state);
    cr_expect_eq(names.find("db"), "");
    cr_expect_eq(names.whyNot("db"), why);
  }
  run("{}", "running");
  names.directory.setDown({node('b')});
  cr_expect_eq(names.whyNot("db"), "its node is down");
  cr_expect_eq(names.find("web"), "10.1.0.3");
  names.directory.setDown({});
  names.remove('b', "db");
  cr_expect_eq(names.find("db"), "");
}

Test(name_directory, the_unhealthy_count_where_nobody_is_healthy) {
  Names names;
  auto run = [&](const std::string& name, const std::string& address, const std::string& health) {
    names.run('a', name, "{" + NameHouse::on("app", address) + "}",
              R"({"Aliases":{"app":["db"]},"Health":")" + health + "\"}");
  };
  run("db1", "10.1.0.5", "unhealthy");
  run("db2", "10.1.0.6", "starting");
  cr_expect_eq(names.find("db"), "10.1.0.5 10.1.0.6");
  run("db2", "10.1.0.6", "healthy");
  cr_expect_eq(names.find("db"), "10.1.0.6");
  run("db1", "10.1.0.5", "starting");
  cr_expect_eq(names.find("db"), "10.1.0.6");
  cr_expect_eq(names.find("db1"), "10.1.0.5", "by its own name there is no other");
  names.run('a', "db3", "{" + NameHouse::on("app", "10.1.0.8") + "}", R"({"Health":"unhealthy"})",
            "running", R"({"io.drover.names.unhealthy":"none"})");
  cr_expect_eq(names.find("db3"), "");
  cr_expect_eq(names.whyNot("db3"), "it is unhealthy");
}

Test(name_directory, who_takes_a_place_counts_from_when_the_other_one_stops) {
  Names names;
  auto run = [&](const std::string& name, const std::string& address, const std::string& health) {
    names.run('a', name, "{" + NameHouse::on("app", address) + "}", health);
  };
  run("db", "10.1.0.5", "{}");
  run("db.moving.0123456789ab", "10.1.0.6", "{}");
  cr_expect_eq(names.find("db"), "10.1.0.5");
  run("db", "10.1.0.5", R"({"Health":"stopping"})");
  cr_expect_eq(names.find("db"), "10.1.0.6");
}

Test(name_directory, a_changed_name_is_another) {
  Names names;
  names.run('a', "api", "{" + NameHouse::on("app", "10.1.0.2") + "}",
            R"({"Aliases":{"app":["x"]}})");
  cr_expect_eq(names.find("x"), "10.1.0.2");
  names.run('a', "api", "{" + NameHouse::on("app", "10.1.0.2") + "}");
  cr_expect_eq(names.find("x"), "");
  cr_expect_eq(names.find("api"), "10.1.0.2");
  names.feed.exited();
  cr_expect_eq(names.find("api"), "");
}

Test(name_directory, addresses_have_names) {
  Names names;
  auto nameOf = [&](const char* asker, const char* asked) {
    return names.directory.nameOf(names.directory.whoHas(address(asker)), address(asked));
  };
  cr_expect_eq(nameOf("10.1.0.2", "10.1.0.17"), "web1.app");
  cr_expect_eq(nameOf("10.1.0.2", "10.1.0.18"), "");
  cr_expect_eq(nameOf("10.1.0.2", "10.2.0.17"), "", "on a network of others");
}

namespace {

// Containers of the project "shop" on the network app, with more labels if need be.
struct Shop : Names {
  void add(const std::string& name, const std::string& address, const std::string& service,
           const std::string& number, const std::string& more = "",
           const std::string& state = "running") {
    std::string labels = R"({"com.docker.compose.project":"shop","com.docker.compose.service":")" +
                         service + R"(","com.docker.compose.container-number":")" + number + "\"";
    run('a', name, "{" + on("app", address) + "}", "{}", state, labels + more + "}");
  }
};

}  // namespace

Test(name_directory, sidekicks_are_named_after_the_service_that_has_them) {
  Shop names;
  const std::string has = R"(,"io.drover.sidekicks":"log, cron")";
  names.add("cart1", "10.1.0.5", "cart", "1", has);
  names.add("cart2", "10.1.0.6", "cart", "2", has);
  names.add("log1", "10.1.0.7", "log", "1");
  names.add("log2", "10.1.0.8", "log", "2");
  names.add("guest", "10.1.0.10", "guest", "1");
  const std::string stranger = "10.1.0.2", friendly = "10.1.0.10", both = "10.1.0.7 10.1.0.8";
  cr_expect_eq(names.find("log.cart.shop", stranger.c_str()), both);
  cr_expect_eq(names.find("log.cart.shop.rancher.internal", stranger.c_str()), both);
  cr_expect_eq(names.find("log.cart", friendly.c_str()), both);
  cr_expect_eq(names.find("log.cart", stranger.c_str()), "");
  cr_expect_eq(names.find("log.web", friendly.c_str()), "", "another's");
  cr_expect_eq(names.find("cron.cart", friendly.c_str()), "", "there is none");
  // Who has sidekicks has its own.
  cr_expect_eq(names.find("log", "10.1.0.5"), "10.1.0.7");
  cr_expect_eq(names.find("log.cart", "10.1.0.6"), "10.1.0.8");
  cr_expect_eq(names.find("web", "10.1.0.6"), "10.1.0.17 10.1.0.3");
  // As Rancher's own labels have them.
  names.run('a', "old", "{" + NameHouse::on("app", "10.1.0.9") + "}", "{}", "running",
            R"({"io.rancher.stack_service.name":"shop/cart/backup"})");
  cr_expect_eq(names.find("backup.cart.shop", stranger.c_str()), "10.1.0.9");
}

Test(name_directory, tasks_of_a_service_are_its_containers) {
  Names names;
  cr_expect_eq(names.find("tasks.web.shop"), "10.1.0.17");
  cr_expect_eq(names.find("tasks.web"), "10.1.0.17 10.1.0.3");
  cr_expect_eq(names.find("tasks."), "");
}

Test(name_directory, an_alias_means_other_services) {
  Shop names;
  names.add("alias", "10.1.0.5", "front-end", "1", R"(,"io.drover.alias-of":"WEB, api, nobody")",
            "exited");
  cr_expect_eq(names.find("front-end.shop"), "10.1.0.17 10.1.0.2");
  cr_expect_eq(names.find("alias"), "10.1.0.17 10.1.0.2");
  names.add("second", "10.1.0.6", "second", "1", R"(,"io.drover.alias-of":"alias")");
  cr_expect_eq(names.find("second"), "");
  cr_expect_eq(names.whyNot("second"), "the target of the alias does not exist");
  names.add("circle", "10.1.0.7", "circle", "1", R"(,"io.drover.alias-of":"circle, api")");
  cr_expect_eq(names.find("circle"), "10.1.0.2");
}

Test(name_directory, who_has_links_knows_others_by_their_aliases) {
  Names names;
  const std::string own =
      R"({"Links":["web1:store","web2:store","lonely:hidden","nobody:web","/web1:/asks/back"]})";
  names.run('a', "asks", "{" + NameHouse::on("app", "10.1.0.5") + "}", own);
  cr_expect_eq(names.find("store", "10.1.0.5"), "10.1.0.17 10.1.0.3");
  cr_expect_eq(names.find("back", "10.1.0.5"), "10.1.0.17");
  cr_expect_eq(names.find("store"), "", "nobody else does");
  cr_expect_eq(names.find("hidden", "10.1.0.5"), "", "it is on no network of his");
  cr_expect_eq(names.find("web", "10.1.0.5"), "10.1.0.17 10.1.0.3", "whose link means nothing");
}

Test(name_directory, links_count_before_the_record_tells_of_the_start) {
  Names names;
  const std::string endpoint = "{" + NameHouse::on("app", "10.1.0.5") + "}";
  names.run('a', "old", endpoint, R"({"Links":["web1:store"]})", "created");
  cr_expect_eq(names.find("store", "10.1.0.5"), "10.1.0.17");
  names.run('a', "next", endpoint, R"({"Links":["web2:store"]})");
  cr_expect_eq(names.find("store", "10.1.0.5"), "10.1.0.3", "of two the one that runs asks");
  names.remove('a', "old");
  cr_expect_eq(names.find("store", "10.1.0.5"), "10.1.0.3");
}
