// Which requests go to which containers, and what HAProxy is told of it.

#include "ingress/routing/balance_plan.h"

#include <criterion/criterion.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <string>

#include "base/command.h"
#include "base/digest.h"
#include "base/private_file.h"
#include "ingress/haproxy/guard_script.h"
#include "ingress/haproxy/haproxy_config.h"
#include "ingress/haproxy/route_tables.h"
#include "ingress/haproxy/server_slots.h"
#include "ingress/routing/external_hosts.h"
#include "ingress/routing/weights.h"

using namespace ingress;

namespace {

const std::vector<Entry> entries = {
    {"web", 80}, {"websecure", 443, Entry::Kind::tls, true}, {"db", 5432, Entry::Kind::tcp, true}};

Served served(labels::Labels asked, int64_t created = 1,
              Served::Standing standing = Served::Standing::ready) {
  Served container;
  container.name = "c" + std::to_string(created);
  container.created = created;
  container.routes = labels::routesOf({std::move(asked), {}, {80}, container.name});
  container.standing = standing;
  container.address = "169.254.200.2";
  container.reach = {{80, static_cast<uint16_t>(61'000 + created)}};
  return container;
}

labels::Labels router(const std::string& name, const std::string& rule) {
  return {{"traefik.http.routers." + name + ".rule", rule},
          {"traefik.http.routers." + name + ".service", name},
          {"traefik.http.services." + name + ".loadbalancer.server.port", "80"}};
}

BalancePlan planOf(const AllServed& all, const std::set<uint16_t>& published = {}) {
  return balancePlan(all, entries, published, [](const std::string&) { return false; });
}

std::string tableDirectory() {
  return "/tmp/drover-tables-" + std::to_string(::getpid());
}

void removeTables() {
  std::filesystem::remove_all(tableDirectory());
}

Layout layoutOf(const BalancePlan& plan) {
  return newLayout(needsOf(plan, "key", false));
}

std::string configOf(const BalancePlan& plan, const std::string& script = {}) {
  HaproxySettings settings;
  settings.socket = "/tmp/s";
  settings.certificates = "/tmp/none";
  settings.thumbprint = "abc";
  settings.webhooks = "127.0.0.1:8099";
  settings.accessLog = "/dev/log";
  settings.trusted = {"10.0.0.0/8"};
  settings.cookieKey = "key";
  settings.script = script;
  settings.tables = tableDirectory();
  const Layout layout = layoutOf(plan);
  std::filesystem::create_directories(settings.tables);
  for (const auto& [name, rows] : routeTables(plan, needsOf(plan, "key", false), layout))
    base::writePrivateFile(settings.tables + "/" + name, rows);
  return haproxyConfig(plan, layout, placeServers(plan.routes, layout, {}).value(), settings).text;
}

bool mentions(const std::string& text, const std::string& part) {
  return text.find(part) != text.npos;
}

// Empty if HAProxy takes it.
std::string complaintOf(const std::string& config) {
  std::string file = "/tmp/drover-haproxy-" + std::to_string(::getpid());
  base::writePrivateFile(file, config);
  base::CommandResult checked = base::runCommand({"haproxy", "-c", "-f", file});
  ::unlink(file.c_str());
  return checked.status == 0 ? "" : checked.err;
}

}  // namespace

TestSuite(haproxy_config, .fini = removeTables);

Test(balance_plan, containers_share_what_they_call_the_same) {
  AllServed all = {{"a", served(router("web", "Host(`x`)"), 1)},
                   {"b", served(router("web", "Host(`x`)"), 2)},
                   {"c", served(router("web", "Host(`x`)"), 3, Served::Standing::out)},
                   {"d", served(router("web", "Host(`x`)"), 4, Served::Standing::stopping)},
                   {"e", served(router("web", "Host(`x`)"), 5, Served::Standing::doubtful)}};
  BalancePlan plan = planOf(all);
  cr_assert_eq(plan.routes.size(), 1);
  const std::vector<Server>& servers = plan.routes[0].servers;
  cr_assert_eq(servers.size(), 3);
  cr_expect(servers[0].port == 61'001 && !servers[0].isStopping && servers[2].isStopping);
  cr_expect(plan.conflicts.empty() && plan.routes[0].problem.empty());
}

Test(balance_plan, the_oldest_definition_counts_and_the_other_is_said) {
  AllServed all = {{"a", served(router("web", "Host(`new`)"), 2)},
                   {"b", served(router("web", "Host(`old`)"), 1)}};
  BalancePlan plan = planOf(all);
  cr_expect_eq(plan.routes[0].router.rule, "Host(`old`)");
  cr_expect_eq(plan.routes[0].servers.size(), 2);
  cr_expect_eq(plan.conflicts.size(), 1);
  all.at("b").standing = Served::Standing::out;
  cr_expect_eq(planOf(all).routes[0].router.rule, "Host(`new`)");
}

Test(balance_plan, what_is_in_the_way_is_said) {
  auto problem = [](labels::Labels asked, std::set<uint16_t> published = {}) {
    return planOf({{"a", served(std::move(asked))}}, published).routes.at(0).problem;
  };
  labels::Labels base = router("web", "Host(`x`)");
  cr_expect_eq(problem(base), "");
  cr_expect_eq(problem(base, {80}), "port 80 is published by a container or service");
  auto with = [&](const std::string& key, const std::string& value) {
    labels::Labels all = base;
    all["traefik.http.routers.web." + key] = value;
    return all;
  };
  cr_expect_eq(problem(with("service", "none")), "there is no service none");
  cr_expect_eq(problem(with("middlewares", "none")), "there is no middleware none");
  cr_expect_eq(problem(with("entrypoints", "none")),
               "there is no entrypoint none (setting lb_entrypoints)");
  cr_expect_eq(problem(with("entrypoints", "db")), "entrypoint db has a different protocol");
  labels::Labels ring = with("middlewares", "a");
  ring["traefik.http.middlewares.a.chain.middlewares"] = "a";
  cr_expect_eq(problem(ring), "its middlewares refer to each other in a cycle");
}

Test(balance_plan, the_higher_priority_is_asked_first) {
  BalancePlan plan = planOf({{"a", served(router("all", "Host(`x`)"))},
                             {"b", served(router("api", "Host(`x`) && PathPrefix(`/api`)"))}});
  cr_expect_eq(plan.routes[0].router.name, "api");
}

Test(balance_plan, servers_keep_their_places) {
  AllServed all = {{"b", served(router("web", "Host(`x`)"), 1)},
                   {"c", served(router("web", "Host(`x`)"), 2)}};
  const Layout layout = layoutOf(planOf(all));
  const std::string backend = layout.pools.front().backends.front().name;
  AllSlots before = placeServers(planOf(all).routes, layout, {}).value();
  all.erase("b");
  all["a"] = served(router("web", "Host(`x`)"), 3);
  AllSlots now = placeServers(planOf(all).routes, layout, before).value();
  const Slots& slots = now.at(backend);
  cr_expect(slots.size() == 4 && slots[0].container.empty() && slots[1].container == "c" &&
            slots[2].container == "a");
  std::vector<std::string> commands = slotCommands(&before, now);
  std::string set = "set server " + backend + "/";
  cr_expect(commands == (std::vector<std::string>{set + "s1 state maint",
                                                  set + "s3 addr 169.254.200.2 port 61003",
                                                  set + "s3 weight 1", set + "s3 state ready"}));
  cr_expect(slotCommands(&now, now).empty());
  // Of what was there nothing is known: all is said.
  cr_expect_eq(slotCommands(nullptr, {{backend, slots}}).size(), 8);
  for (char id = 'd'; id < 'h'; id++)
    all[std::string(1, id)] = served(router("web", "Host(`x`)"), id);
  cr_expect_not(placeServers(planOf(all).routes, layout, now).has_value());
  cr_expect_eq(layoutOf(planOf(all)).pools.front().slots, 16);
  cr_expect(placeServers(planOf(all, {80}).routes, layout, now)->at(backend) == Slots(4),
            "HAProxy has no servers of what it does not serve");
}

Test(balance_plan, services_beside_each_other_get_their_parts) {
  AllServed all;
  for (int64_t number = 1; number <= 4; number++) {
    Served& one = all[std::to_string(number)] = served(router("web", "Host(`x`)"), number);
    one.service = number < 4 ? "old" : "new";
    one.share = number < 4 ? 75 : 25;
  }
  std::vector<Server> servers = planOf(all).routes.front().servers;
  cr_assert_eq(servers.size(), 4);
  for (const Server& each : servers) cr_expect_eq(each.weight, 256, "25 for each");
  all["4"].share = 1;
  all["1"].share = all["2"].share = all["3"].share = 99;
  cr_expect_eq(planOf(all).routes.front().servers.back().weight, 7, "256 / 33");
}

Test(haproxy_config, is_taken_with_every_kind_of_label) {
  labels::Labels all = router("a",
                              "(Host(`x`) || HostRegexp(`^y`)) && !Method(`PUT`) && "
                              "Header(`X-A`,`b c`) && Query(`q`,`1`) && ClientIP(`::1`)");
  auto middleware = [&](const std::string& option, const std::string& value) {
    std::string name = "m" + std::to_string(all.size());
    all["traefik.http.middlewares." + name + "." + option] = value;
    all["traefik.http.routers.a.middlewares"] += name + ",";
  };
  middleware("redirectscheme.scheme", "https");
  middleware("stripprefix.prefixes", "/a.b,/c");
  middleware("addprefix.prefix", "/p");
  middleware("replacepath.path", "/r");
  middleware("headers.customrequestheaders.X-B", "100% 'sure'");
  middleware("headers.customresponseheaders.Server", "");
  middleware("headers.stsseconds", "60");
  middleware("basicauth.users", "ann:$2y$05$abc");
  middleware("ipallowlist.sourcerange", "10.0.0.0/8,::1");
  middleware("ratelimit.average", "10");
  middleware("buffering.maxrequestbodybytes", "100");
  middleware("compress", "true");
  middleware("retry.attempts", "2");
  all["traefik.http.middlewares.re.redirectregex.regex"] = "^http://(.*)/old\\.(x|y)$";
  all["traefik.http.middlewares.re.redirectregex.replacement"] = "http://$1/new, ${2}";
  all["traefik.http.middlewares.rp.replacepathregex.regex"] = "^/(a|b)";
  all["traefik.http.middlewares.rp.replacepathregex.replacement"] = "/x/$1";
  all["traefik.http.routers.a.middlewares"] += "re,rp";
  all["traefik.http.services.a.loadbalancer.sticky.cookie.samesite"] = "lax";
  all["traefik.http.services.a.loadbalancer.healthcheck.path"] = "/ok?x=1";
  all["traefik.tcp.routers.t.rule"] = "HostSNI(`z`)";
  all["traefik.tcp.routers.t.entrypoints"] = "db";
  all["traefik.tcp.services.t.loadbalancer.server.port"] = "80";
  BalancePlan plan = planOf({{"a", served(all)}});
  std::string config = configOf(plan), complaint = complaintOf(config);
  cr_expect_str_eq(complaint.c_str(), "", "%s\n%s", complaint.c_str(), config.c_str());
  cr_expect(mentions(config, "'100%% '\\''sure'\\'''"));
}

// Whatever stands in a label is one word of data.
Test(haproxy_config, nothing_gets_in_by_labels) {
  const char* hostile[] = {"x' } || always_true { path '/",
                           "%[env(HOME)]",
                           "$HOME ${HOME}",
                           "\" \\ # comment",
                           "--",
                           "-f /etc/passwd",
                           "{ } ( ) , ;"};
  for (const char* text : hostile) {
    labels::Labels all = router("a", "Host(`x`)");
    std::string plain = configOf(planOf({{"a", served(all)}}));
    all["traefik.http.routers.a.rule"] =
        "Host(`x`) && Header(`X`, `" + std::string(text) + "`) && PathPrefix(`/" + text + "`)";
    all["traefik.http.routers.a.middlewares"] = "m";
    for (const char* option : {"addprefix.prefix", "replacepath.path", "stripprefix.prefixes",
                               "headers.customrequestheaders.X-B", "basicauth.realm"})
      all["traefik.http.middlewares.m." + std::string(option)] = text;
    std::string config = configOf(planOf({{"a", served(all)}}));
    std::string complaint = complaintOf(config);
    cr_expect_str_eq(complaint.c_str(), "", "%s\n%s", complaint.c_str(), config.c_str());
    cr_expect(!mentions(config, " %[env"), "%s", config.c_str());
  }
}

Test(haproxy_config, asks_guards_that_the_definer_knows) {
  auto onNetwork = [](const char* network, const char* alias) {
    catalog::ContainerFacts facts;
    facts.names = {"proj-" + std::string(alias) + "-1"};
    facts.endpoints = {{network, "", "", "", {alias}}};
    return facts;
  };
  const catalog::ContainerFacts here = onNetwork("app", "auth"),
                                elsewhere = onNetwork("other", "auth"),
                                web = onNetwork("app", "web");
  labels::Labels guarded = router("web", "Host(`x`)");
  guarded["traefik.http.routers.web.middlewares"] = "login";
  guarded["traefik.http.middlewares.login.forwardauth.address"] = "http://auth:80/verify?a='b";
  AllServed all = {{"a", served(router("auth", "Host(`auth.example`)"), 1)},
                   {"b", served(guarded, 2)}};
  all["b"].facts = &web;
  all["a"].facts = &elsewhere;
  const std::string problem =
      "no container auth is available on port 80 for forward authentication";
  cr_expect_eq(planOf(all).routes.at(1).problem, problem, "a stranger of that name");
  all["a"].facts = &here;
  BalancePlan plan = planOf(all);
  cr_assert(plan.hasGuards && plan.routes.size() == 3 && plan.routes.back().isGuard);
  cr_expect_eq(plan.routes.back().servers.at(0).container, "a");
  const std::string script = "/tmp/drover-guard-" + std::to_string(::getpid());
  base::writePrivateFile(script, guardScript);
  std::string config = configOf(plan, script), complaint = complaintOf(config);
  cr_expect_str_eq(complaint.c_str(), "", "%s\n%s", complaint.c_str(), config.c_str());
  cr_expect(mentions(
      config, "lua.ask-guard 'http://auth/verify?a='\\''b' 'abns@drover-forwardauth_login_"));
  ::unlink(script.c_str());
  // By the name that it has for everybody.
  all["a"].facts = &elsewhere;
  guarded["traefik.http.middlewares.login.forwardauth.address"] = "https://auth.example/verify";
  all["b"].routes = labels::routesOf({guarded, {}, {80}, "c2"});
  cr_expect_eq(planOf(all).routes.back().servers.size(), 1);
}

Test(haproxy_config, its_structure_changes_with_ports_but_not_with_servers_or_routes) {
  AllServed all = {{"a", served(router("web", "Host(`x`)"), 1)}};
  const Layout first = layoutOf(planOf(all));
  auto structure = [&](const BalancePlan& plan) {
    const Layout layout = fitLayout(needsOf(plan, "key", false), first, [] {
                            return std::map<std::string, BackendCounters>();
                          }).value();
    return haproxyConfig(plan, layout, placeServers(plan.routes, layout, {}).value(), {}).structure;
  };
  std::string one = structure(planOf(all));
  all["b"] = served(router("web", "Host(`x`)"), 2);
  cr_expect_eq(structure(planOf(all)), one);
  all["c"] = served(router("other", "Host(`y`)"), 3);
  cr_expect_eq(structure(planOf(all)), one);
  all["d"] = served({{"io.drover.lb.d.entry", "8080"}}, 4);
  cr_expect(structure(planOf(all)).ends_with(" 80 8080"));
  cr_expect(one.ends_with(" 80"));
}

Test(balance_plan, containers_may_differ_in_weight_without_a_conflict) {
  AllServed all = {{"a", served({{"io.drover.lb.web.weight", "3"}}, 1)},
                   {"b", served({{"io.drover.lb.web.weight", "5"}}, 2)}};
  all["b"].weight = 0;
  BalancePlan plan = planOf(all);
  cr_expect(plan.conflicts.empty());
  cr_expect(plan.routes[0].servers.at(0).weight == 3 && plan.routes[0].servers.at(1).weight == 0);
}

Test(balance_plan, of_two_routers_with_one_rule_the_idle_one_is_named) {
  BalancePlan plan = planOf(
      {{"a", served(router("one", "Host(`x`)"))}, {"b", served(router("two", "Host(`x`)"))}});
  cr_expect_eq(plan.conflicts.at(0),
               "router two receives no requests on entrypoint web: router one has the same rule");
}

Test(balance_plan, a_port_that_labels_name_is_one_entry) {
  BalancePlan plan = planOf({{"a", served({{"io.drover.lb.a.entry", "8080,80"},
                                           {"io.drover.lb.b.entry", "8080/tls"},
                                           {"io.drover.lb.b.tls", "true"}})}});
  cr_expect(plan.ports() == (std::set<uint16_t>{80, 8080}));
  cr_expect_eq(plan.routes[0].entries.at(1).name, "web");
  cr_expect_eq(plan.routes[1].problem, "entrypoint 8080/tls has a different protocol");
}

Test(balance_plan, a_router_for_tcp_is_not_served_without_its_middleware) {
  BalancePlan plan = planOf(
      {{"a", served({{"traefik.tcp.routers.t.rule", "HostSNI(`*`)"},
                     {"traefik.tcp.routers.t.entrypoints", "db"},
                     {"traefik.tcp.routers.t.middlewares", "m"},
                     {"traefik.http.middlewares.m.ipallowlist.sourcerange", "10.0.0.0/8"}})}});
  cr_expect_eq(plan.routes.at(0).problem, "there is no middleware tcp/m");
}

Test(haproxy_config, verifies_servers_outside_and_quotes_checks_and_cookies) {
  labels::Labels all = router("a", "Host(`x`)");
  const std::string of = "traefik.http.services.a.loadbalancer.";
  all[of + "server.url"] = "https://far.example:8443";
  for (const char* each : {"healthcheck.path", "healthcheck.hostname", "healthcheck.headers.x-a",
                           "sticky.cookie.path", "sticky.cookie.domain"})
    all[of + each] = "/' \" # $HOME %[env(HOME)]";
  BalancePlan plan =
      balancePlan({{"a", served(all)}}, entries, {}, {}, {{"far.example", {"2001:db8::1"}}});
  std::string config = configOf(plan);
  cr_expect_eq(complaintOf(config), "", "%s", complaintOf(config).c_str());
  cr_expect(mentions(config, "2001:db8::1:8443 ssl verify required") &&
            mentions(config, "%%[env(HOME)]"));
}

Test(haproxy_config, keeps_the_users_of_two_middlewares_apart) {
  labels::Labels all = router("a", "Host(`x`)");
  all["traefik.http.routers.a.middlewares"] = "m,n";
  all["traefik.http.middlewares.m.basicauth.users"] = "ann:$5$a$b";
  all["traefik.http.middlewares.n.basicauth.users"] = "bob:$5$a$b";
  std::string config = configOf(planOf({{"a", served(all)}}));
  for (const std::string user : {"ann", "bob"}) {
    const std::string line = "  user '" + user + "' password '$5$a$b'\n";
    const std::string list = "users_" + base::sha256(line);
    cr_expect(mentions(config, "userlist " + list + "\n" + line + "\n") &&
                  mentions(config, "http_auth(" + list + ")"),
              "%s", config.c_str());
  }
}

Test(weights, are_changed_within_bounds) {
  cr_expect_eq(encode(withChanges({{"a", 1}, {"b", 2}}, {{"a", std::nullopt}, {"c", 256}}).value()),
               R"({"b":2,"c":256})");
  cr_expect_not(withChanges({}, {{"a", 257}}).ok());
  cr_expect_not(withChanges({}, {{"", 1}}).ok());
}

Test(external_hosts, are_never_this_host_alone) {
  for (const char* each : {"localhost", "127.1", "0", "::1", "::ffff:127.0.0.1", "169.254.169.254"})
    cr_expect(lookUpHosts({each}, {}).at(each).empty(), "%s", each);
  cr_expect_eq(lookUpHosts({"192.0.2.7"}, {}).at("192.0.2.7").at(0), "192.0.2.7");
}
